channels:
  - conda-forge
dependencies:
  - asyncpg=0.31.0
  - greenlet=3.5.5
  - prefect=3.6.23
  - python=3.11.17
  - sqlalchemy=2.0.52
