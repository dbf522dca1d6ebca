channels:
  - conda-forge
dependencies:
  - alembic=1.18.4
  - gitea=1.25.5
  - mlflow=3.10.1
  - nodejs=22.22.3
  - psycopg2=2.9.11
  - python=3.12.15
  - sqlalchemy=2.1.4
