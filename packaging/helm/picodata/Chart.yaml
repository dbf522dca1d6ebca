apiVersion: v2
name: picodata
description: A cluster of Picodata.NET, a distributed in-memory SQL database whose data survives
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
