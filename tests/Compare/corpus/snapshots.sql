-- Transaction ids and snapshots, as far as they do not depend on the numbering.
select {{'12:20:13,15,18'|'12:12:'|'12:20:15,15'|'20:12:'|'12:20:18,13'|'12:20:25'|'0:1:'|'x'}}::{{pg_snapshot|txid_snapshot}};
select pg_snapshot_xmin(s), pg_snapshot_xmax(s), array(select pg_snapshot_xip(s)) from (select '12:20:13,15'::pg_snapshot s) t;
select txid_snapshot_xmin(s), txid_snapshot_xmax(s), array(select txid_snapshot_xip(s)) from (select '12:20:13,15'::txid_snapshot s) t;
select n, pg_visible_in_snapshot(n::text::xid8, '12:20:13,15'), txid_visible_in_snapshot(n, '12:20:13,15') from generate_series(11, 21) n;
select '18446744073709551615'::xid8, '5'::xid8 < '6', '4294967297'::xid8::xid, '7'::cid;
select txid_current_if_assigned() is null, pg_current_xact_id_if_assigned() is null;
begin;
select txid_current() = txid_current(), txid_current_if_assigned() is not null, txid_status(txid_current());
select txid_snapshot_xmin(txid_current_snapshot()) <= txid_current();
create table sn_ids as select txid_current() as id;
commit;
select txid_status(id), txid_visible_in_snapshot(id, txid_current_snapshot()), id < txid_current() from sn_ids;
begin;
delete from sn_ids;
select txid_current_if_assigned() = txid_current();
rollback;
drop table sn_ids;

begin isolation level read committed;
set transaction snapshot '00000003-0000001B-1';
rollback;
begin isolation level repeatable read;
set transaction snapshot 'nonsense';
rollback;
begin isolation level repeatable read;
select length(pg_export_snapshot()) > 0;
set transaction snapshot '00000003-0000001B-1';
rollback;
