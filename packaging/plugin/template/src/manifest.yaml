name: my_plugin
description: Counts the visits of pages
version: 0.1.0
services:
  - name: visits
    description: Counts a visit for each POST, and forgets old pages
    default_configuration:
      keep_days: 30
migration:
  - migrations/0001_tables.sql
