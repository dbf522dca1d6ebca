-- Tells what Tarantool finds in a directory, a copy that it may write to: dump.lua WORK_DIR. First each row of each log, then who it is, how far it is, and its spaces.
local xlog, digest, msgpack = require('xlog'), require('digest'), require('msgpack')
local work = arg[1]
local files = {}
for path in io.popen('ls ' .. work .. '/*.xlog'):lines() do table.insert(files, path) end
for _, path in ipairs(files) do
    print('log ' .. path:match('[^/]+$'))
    for _, row in xlog.pairs(path) do
        local head, body = row.HEADER, row.BODY or {}
        print(('row %s %s %s %s'):format(head.type, head.replica_id or 0, tostring(head.lsn):gsub('ULL', ''), body.space_id or '-'))
    end
end
box.cfg{work_dir = work, log = work .. '.log', memtx_memory = 64 * 1024 * 1024, wal_mode = 'none'}
print('instance ' .. box.info.uuid)
print('cluster ' .. box.info.cluster.uuid)
local clock = {}
for component, lsn in pairs(box.info.vclock) do table.insert(clock, component .. ':' .. tostring(lsn):gsub('ULL', '')) end
table.sort(clock)
print('clock ' .. table.concat(clock, ' '))
for _, definition in box.space._space:pairs() do
    local space = box.space[definition.id]
    if definition.id >= 512 and definition.engine == 'memtx' and space.index[0] then
        -- the order of a hash index is nobody's business
        local rows = {}
        for _, tuple in space:pairs() do table.insert(rows, digest.sha256_hex(msgpack.encode(tuple))) end
        table.sort(rows)
        print(('space %d %d %s %s'):format(definition.id, #rows, digest.sha256_hex(table.concat(rows)), definition.name))
    end
end
os.exit(0)
