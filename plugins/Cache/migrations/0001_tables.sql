-- pico.UP
CREATE SCHEMA cache;

-- One row for each key. All tables are distributed by the key, so the rows of a key are on one replicaset.
CREATE TABLE cache.keys (
    key bytea NOT NULL,
    db int4 NOT NULL,
    slot int8 NOT NULL,      -- a hash of the key, which orders SCAN
    type text NOT NULL,      -- string, hash, list, set or zset
    value bytea,             -- of a string
    expires_at int8,         -- milliseconds since 1970
    size int8 NOT NULL,      -- the number of members of a collection
    head int8 NOT NULL,      -- the position of a list's first item
    version int8 NOT NULL,   -- changes with each write, for WATCH
    PRIMARY KEY (db, key)
) DISTRIBUTED BY (key);
CREATE INDEX keys_by_slot ON cache.keys (db, slot);
CREATE INDEX keys_by_expiry ON cache.keys (expires_at) WHERE expires_at IS NOT NULL;

-- In these three, slot is a hash of the member.
CREATE TABLE cache.hashes (
    key bytea, db int4, slot int8, member bytea, value bytea NOT NULL, PRIMARY KEY (key, db, slot, member)
) DISTRIBUTED BY (key);

CREATE TABLE cache.sets (key bytea, db int4, slot int8, member bytea, PRIMARY KEY (key, db, slot, member)) DISTRIBUTED BY (key);

CREATE TABLE cache.sorted_sets (
    key bytea, db int4, slot int8, member bytea, score float8 NOT NULL, PRIMARY KEY (key, db, slot, member)
) DISTRIBUTED BY (key);
CREATE INDEX sorted_sets_by_score ON cache.sorted_sets (key, db, score, member);

-- The positions of a list have no gaps.
CREATE TABLE cache.lists (
    key bytea, db int4, position int8, value bytea NOT NULL, PRIMARY KEY (key, db, position)
) DISTRIBUTED BY (key);

CREATE ROLE cache_reader;
CREATE ROLE cache_writer;
GRANT USAGE ON SCHEMA cache TO cache_reader, cache_writer;
GRANT SELECT ON ALL TABLES IN SCHEMA cache TO cache_reader;
GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA cache TO cache_writer;

-- pico.DOWN
DROP TABLE cache.keys, cache.hashes, cache.sets, cache.sorted_sets, cache.lists;
DROP SCHEMA cache;
DROP ROLE cache_reader, cache_writer;
