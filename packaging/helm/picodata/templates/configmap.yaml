apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "picodata.labels" . | nindent 4 }}
data:
  picodata.yaml: |
    {{- include "picodata.config" . | nindent 4 }}
