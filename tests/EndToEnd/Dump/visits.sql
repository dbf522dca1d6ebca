-- A partitioned table, which follows shop.sql.
create table visit (id bigserial, at date not null, shelf int references shelf, page text default '/' check (page <> ''), primary key (at, id)) partition by range (at);
create table visit_2024 partition of visit (page not null, constraint short check (length(page) < 50)) for values from (minvalue) to ('2025-01-01');
create table visit_2025 partition of visit for values from ('2025-01-01') to ('2026-01-01') partition by hash (id);
create table visit_2025_even partition of visit_2025 for values with (modulus 2, remainder 0);
create table visit_2025_odd partition of visit_2025 for values with (modulus 2, remainder 1);
create table visit_later partition of visit default;
create index visit_zone on visit (lower(page));
create index on visit_later (shelf);
grant select on visit_2024 to clerk;
insert into visit (at, shelf) select date '2024-11-01' + n * 10, 1 from generate_series(1, 60) n;
