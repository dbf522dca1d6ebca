channels:
  - conda-forge
dependencies:
  - alembic=1.18.4
  - asgiref=3.11.1
  - django=6.0.3
  - libpq=18.6
  - mako=1.4.1
  - markupsafe=3.0.4
  - psycopg=3.3.3
  - python=3.12.15
  - sqlalchemy=2.1.4
  - sqlparse=0.5.5
