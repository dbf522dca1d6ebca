channels:
  - conda-forge
dependencies:
  - apache-airflow=3.1.8
  - asyncpg=0.31.0
  - greenlet=3.5.5
  - psycopg2=2.9.11
  - python=3.13.16
  - sqlalchemy=2.0.51
