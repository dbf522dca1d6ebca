name: cache
description: A durable cache that speaks Redis' protocol
version: 0.3.0
services:
  - name: server
    description: Serves the clients of this instance's listener
    default_configuration:
      require_auth: true
      default_user: admin
      max_clients: 10000
      max_value_size: 8388608
migration:
  - migrations/0001_tables.sql
