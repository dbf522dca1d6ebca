create role readers;
create role clerk login password 'weak, but PostgreSQL takes it' connection limit 5 valid until '2100-01-01 00:00+00' in role readers;
create user chief nologin replication;
grant clerk to chief with admin option;
alter role clerk set statement_timeout = 60000;
