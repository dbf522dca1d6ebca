-- Makes one directory: make.lua NAME WORK_DIR. Each scenario is one start of Tarantool, and ends as it says.
local name, work = arg[1], arg[2]
local ffi, fiber = require('ffi'), require('fiber')
ffi.cdef[[int kill(int pid, int sig); int getpid(void);]]

local function start(options)
    options = options or {}
    options.work_dir, options.log, options.checkpoint_count = work, work .. '.log', options.checkpoint_count or 1
    options.memtx_memory, options.vinyl_memory = 64 * 1024 * 1024, 16 * 1024 * 1024
    box.cfg(options)
end

local function kill()
    ffi.C.kill(ffi.C.getpid(), 9)
end

-- row 0 counts the others and sums them: who reads a copy can tell whether that state was ever there
local function counted()
    local space = box.schema.space.create('counted', {id = 700})
    space:create_index('pk')
    space:insert{0, 0, 0}
    return function(first, last)
        for i = first, last do
            box.begin()
            space:insert{i, i * 7}
            space:update(0, {{'+', 2, 1}, {'+', 3, i * 7}})
            box.commit()
        end
    end
end

local scenarios = {}

-- what Tarantool begins with
function scenarios.fresh()
    start()
end

-- all types of fields in a snapshot; behind it every request, and every operation of UPDATE and UPSERT
function scenarios.types()
    start()
    local decimal, uuid = require('decimal'), require('uuid')
    local space = box.schema.space.create('types', {id = 600, format = {
        {'id', 'unsigned'}, {'int', 'integer'}, {'dbl', 'double'}, {'num', 'number'}, {'str', 'string'}, {'flag', 'boolean'}, {'dec', 'decimal'}, {'uid', 'uuid'},
        {name = 'opt', type = 'scalar', is_nullable = true}, {'arr', 'array'}, {'map', 'map'}, {'any', 'any'}}})
    space:create_index('pk')
    space:create_index('by_int', {parts = {'int'}})
    space:create_index('by_str', {parts = {'str', 'flag'}, unique = false})
    space:create_index('by_dec', {parts = {'dec'}, unique = false})
    space:create_index('by_uid', {type = 'hash', parts = {'uid'}})
    for i = 1, 60 do
        local sign = i % 2 == 0 and 1 or -1
        space:insert{i, i * sign * 1000003, ffi.cast('double', i / 3), i % 3 == 0 and i or i / 8, ('ü'):rep(i % 40) .. i, i % 2 == 0, decimal.new(i .. '.' .. i) * sign,
            uuid.fromstr(('%08x-0000-4000-8000-000000000000'):format(i)), i % 4 == 0 and box.NULL or i % 5, {i, {'x', i}}, {a = i, b = {c = {i, i + 1}}}, {i, 'y'}}
    end
    assert(box.execute([[CREATE TABLE bytes (id INTEGER PRIMARY KEY, data VARBINARY)]]))
    assert(box.execute([[INSERT INTO bytes VALUES (1, X'00ff01'), (2, X''), (3, NULL)]]))
    box.snapshot()
    space:replace(space:get(60):update{{'=', 'str', 'replaced'}})
    space:update(1, {{'=', 'str', 'by name'}, {'+', 'int', 5}, {'-', 'dbl', 0.5}, {'+', 'num', 60.125}})
    space:update(2, {{'=', 5, 'by number'}, {'=', -1, 'from the end'}})
    space:update(3, {{'=', 'map.b.c[2]', 'by path'}, {'!', 'arr[1]', 'in front'}, {'#', 'arr[2]', 1}})
    space:update(4, {{'&', 'id', 4}, {'+', 'dec', decimal.new('0.0000000001')}})
    space:update(5, {{':', 'str', 2, 3, 'spliced'}, {'+', 'num', decimal.new('1.5')}})
    space:update(6, {{'!', -1, 'one more'}})
    space:update(6, {{'#', 13, 1}})
    space.index.by_int:update(-7000021, {{'=', 'any', 'by another index'}})
    space.index.by_int:delete(-9000027)
    space:delete(10)
    space:delete(1000)
    space:update(1000, {{'=', 'str', 'nobody'}})
    local bits = box.schema.space.create('bits', {id = 601})
    bits:create_index('pk')
    bits:upsert({1, 12, 'a'}, {{'+', 2, 1}})
    bits:upsert({1, 12, 'a'}, {{'|', 2, 3}, {'=', 3, 'b'}})
    bits:upsert({1, 12, 'a'}, {{'+', 3, 1}, {'^', 2, 5}})
    bits:update(1, {{'^', 2, 255}})
    bits:update(1, {{'&', 2, 240}})
    bits:update(1, {{'|', 2, 1}})
    bits:insert{2, 18446744073709551615ULL, -9223372036854775808LL}
    bits:truncate()
    bits:insert{3, 1.5, 0 / 0}
end

-- transactions of several rows, what was rolled back, blocks that are compressed, and one block with the commits of many fibers; then killed
function scenarios.transactions()
    start()
    local space = box.schema.space.create('rows', {id = 600})
    space:create_index('pk')
    box.begin() space:insert{1, 'one'} space:insert{2, 'two'} box.commit()
    box.begin() space:insert{3, 'never'} box.rollback()
    box.begin()
    space:insert{4, 'kept'}
    local point = box.savepoint()
    space:insert{5, 'undone'}
    box.rollback_to_savepoint(point)
    space:replace{4, 'kept and changed'}
    box.commit()
    space:insert{6, ('compressed '):rep(400)}
    box.begin() for i = 100, 500 do space:insert{i, 'row ' .. i} end box.commit()
    local done = fiber.channel(10)
    for i = 1, 10 do
        fiber.create(function() box.begin() space:insert{1000 + i} space:insert{2000 + i} box.commit() done:put(true) end)
    end
    for _ = 1, 10 do done:get() end
    space:insert{7, 'the last'}
    kill()
end

-- what SQL makes
function scenarios.sql()
    start()
    for _, statement in ipairs{
        [[CREATE TABLE towns (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT COLLATE "unicode_ci" UNIQUE, size INTEGER DEFAULT 5 CHECK (size > 0))]],
        [[CREATE TABLE people (name TEXT PRIMARY KEY, town INTEGER REFERENCES towns (id), height DOUBLE, born SCALAR)]],
        [[CREATE INDEX by_town ON people (town, height)]],
        [[CREATE VIEW tall AS SELECT name FROM people WHERE height > 1.8]],
        [[CREATE TRIGGER grown AFTER INSERT ON people FOR EACH ROW BEGIN UPDATE towns SET size = size + 1 WHERE id = new.town; END]],
        [[INSERT INTO towns (name) VALUES ('Oslo'), ('Rome'), (NULL)]],
        [[INSERT INTO people VALUES ('Ann', 1, 1.7, 1980), ('Bo', 2, 1.9, 'May')]],
        [[UPDATE towns SET name = 'Roma' WHERE id = 2]],
        [[DELETE FROM towns WHERE name IS NULL]],
    } do
        assert(box.execute(statement))
    end
end

-- many short logs and two snapshots
function scenarios.rotation()
    start{checkpoint_count = 2, wal_max_size = 2048}
    local write = counted()
    write(1, 60)
    box.snapshot()
    write(61, 120)
    box.snapshot()
    write(121, 150)
end

-- copied from outside while it writes, and killed when the copy is there
function scenarios.copied()
    start{wal_max_size = 4096}
    local write = counted()
    write(1, 20)
    local i = 21
    io.open(work .. '.ready', 'w'):close()
    while true do
        write(i, i)
        i = i + 1
        if i % 200 == 0 then box.snapshot() end
        fiber.sleep(0.001)
    end
end

-- functions, sequences, users, roles and what they may do
function scenarios.functions()
    start()
    box.schema.func.create('half', {body = 'function(tuple) return {tuple[2] / 2} end', is_deterministic = true, is_sandboxed = true})
    box.schema.func.create('outside', {setuid = true})
    local space = box.schema.space.create('numbers', {id = 600})
    box.schema.sequence.create('steps', {start = 10, step = 5, max = 1000})
    space:create_index('pk', {sequence = 'steps'})
    space:create_index('by_half', {func = 'half', parts = {{1, 'number'}}, unique = false})
    for i = 1, 10 do space:insert{box.NULL, i} end
    box.schema.role.create('readers')
    box.schema.user.create('ann', {password = 'secret'})
    box.schema.role.grant('readers', 'read', 'space', 'numbers')
    box.schema.user.grant('ann', 'readers')
    box.schema.user.grant('ann', 'execute', 'function', 'half')
end

-- a synchronous space: a transaction that was confirmed, and one that found no quorum
function scenarios.synchronous()
    start{replication_synchro_quorum = 1}
    box.ctl.clear_synchro_queue()
    local space = box.schema.space.create('both', {id = 600, is_sync = true})
    space:create_index('pk')
    space:insert{1, 'confirmed'}
    box.cfg{replication_synchro_quorum = 2, replication_synchro_timeout = 0.01}
    pcall(space.insert, space, {2, 'rolled back'})
    box.cfg{replication_synchro_quorum = 1}
    space:insert{3, 'confirmed'}
end

-- rows of this instance alone, rows that are kept nowhere, and transactions of both kinds
function scenarios.locals()
    start()
    local all, own, passing = box.schema.space.create('all', {id = 600}), box.schema.space.create('own', {id = 601, is_local = true}), box.schema.space.create('passing', {id = 602, temporary = true})
    for _, space in ipairs{all, own, passing} do space:create_index('pk') end
    for i = 1, 5 do
        box.begin() all:insert{i} own:insert{i} passing:insert{i} box.commit()
        box.begin() own:insert{10 + i} all:insert{10 + i} box.commit()
        own:insert{20 + i}
    end
end

-- spaces and indexes that are changed, emptied, dropped and made again under the same number
function scenarios.schema()
    start()
    local space = box.schema.space.create('first', {id = 600})
    space:create_index('pk')
    for i = 1, 10 do space:insert{i, 'v' .. i, {{'k' .. i, i}}} end
    space:rename('renamed')
    space:create_index('later', {parts = {2, 'string'}})
    space:format({{'id', 'unsigned'}, {'v', 'string'}, {'list', 'array'}})
    space.index.pk:alter{parts = {{1, 'unsigned'}, {2, 'string'}}}
    local dropped = box.schema.space.create('dropped', {id = 601})
    dropped:create_index('pk')
    dropped:insert{1}
    dropped:drop()
    local again = box.schema.space.create('again', {id = 601})
    again:create_index('pk', {type = 'hash', parts = {1, 'string'}})
    again:insert{'x', 1}
    again:truncate()
    again:insert{'y', 2}
    box.schema.space.create('nothing', {id = 602, engine = 'blackhole'})
end

-- two that write both, and follow each other
local function master(own, other)
    start{instance_uuid = ('%s0000000-0000-4000-8000-000000000000'):format(own), replicaset_uuid = 'f0000000-0000-4000-8000-000000000000', listen = work .. '.sock',
        replication = {work .. '.sock', (work:gsub('%d$', other)) .. '.sock'}, replication_connect_timeout = 30}
    if own == 1 then
        box.schema.user.grant('guest', 'super')
        box.schema.space.create('rows', {id = 600}):create_index('pk')
    end
    while box.space.rows == nil or box.space.rows.index.pk == nil do fiber.sleep(0.01) end
    for i = 1, 5 do box.space.rows:insert{own * 100 + i} end
    while box.space.rows:len() < 10 do fiber.sleep(0.01) end
    io.open(work .. '.ready', 'w'):close()
    while io.open((work:gsub('%d$', other)) .. '.ready') == nil do fiber.sleep(0.01) end
end

function scenarios.master1() master(1, 2) end
function scenarios.master2() master(2, 1) end

-- a space on disk: not ours to read
function scenarios.vinyl()
    start()
    local space = box.schema.space.create('disk', {id = 600, engine = 'vinyl'})
    space:create_index('pk')
    space:insert{1}
end

scenarios[name]()
os.exit(0)
