// The answers of the routes (docs/reference/http.md). Only the type checker reads this file.

/**
 * @typedef {{ auth: string, refresh: string }} Tokens
 * @typedef {'ok' | 'warn' | 'bad'} Level
 */

/**
 * @typedef {object} Instance
 * @property {string} name
 * @property {string} uuid
 * @property {Record<string, string>} failureDomain
 * @property {string} version
 * @property {string} currentState
 * @property {string} targetState
 * @property {boolean} answers
 * @property {boolean} isUp
 * @property {'Primary' | 'InSync' | 'Behind' | 'Copying'} role
 * @property {boolean} isVoter
 * @property {number | null} lsn
 * @property {{ rows: number, seconds: number, isConnected: boolean } | null} lag
 * @property {{ memoryUsed: number, memoryLimit: number, rows: number, diskUsed: number | null, diskFree: number | null } | null} figures
 * @property {string | null} trouble
 * @property {{ subject: 'files' | 'replicas' | 'backups' | 'archive' | 'copies', wholeAt: string | null, isDamaged: boolean }[]} scrubs
 * @property {string} binaryAddress
 * @property {string} pgAddress
 * @property {string} httpAddress
 */

/**
 * @typedef {object} Replicaset
 * @property {string} name
 * @property {'Serving' | 'Starting' | 'Failover' | 'ReadOnly' | 'Stopped' | 'Lost'} service
 * @property {boolean} holdsRows
 * @property {string | null} primary
 * @property {number} copies
 * @property {{ here: number, coming: number, leaving: number }} buckets
 * @property {Instance[]} instances
 */

/**
 * @typedef {object} Tier
 * @property {string} name
 * @property {number} replicationFactor
 * @property {number} bucketCount
 * @property {boolean} isAsync
 * @property {number} minInSync
 * @property {string | null} survive
 * @property {Replicaset[]} replicasets
 */

/**
 * @typedef {{ label: string | null, value: string }} Part An instance, or all instances with one value of a label.
 * @typedef {Part & { lost: string[], shortened: string[], losesMajority: boolean }} Loss
 */

/**
 * @typedef {object} Picture
 * @property {string} name
 * @property {string} seenBy
 * @property {string} at
 * @property {string | null} leader
 * @property {number} voters
 * @property {number} votersUp
 * @property {string | null} home
 * @property {Tier[]} tiers
 * @property {Loss[]} losses
 * @property {string[]} advice
 */

/**
 * @typedef {object} Backup
 * @property {string} name
 * @property {string | null} cluster
 * @property {string | null} moment
 * @property {string | null} continues
 * @property {number | null} rows
 * @property {number | null} bytes
 * @property {string | null} verified
 * @property {string | null} damage
 * @property {string | null} restored
 * @property {number | null} restoreSeconds
 * @property {string | null} problem
 */

/**
 * @typedef {{ state: 'reachable' | 'gap' | 'pending' | 'spread', from: string | null, to: string | null, toLsn: number | null, backup: string | null, note: string | null }} Span
 * @typedef {{ id: string, kind: 'backup' | 'verify' | 'trial', backup: string | null, percent: number | null, ended: string | null, error: string | null, notes: string[] }} Job
 */

/**
 * @typedef {object} Shelf
 * @property {string} instance
 * @property {boolean} isPrimary
 * @property {string} at
 * @property {string | null} directory
 * @property {string | null} archive
 * @property {boolean} isEncrypted
 * @property {Backup[]} backups
 * @property {Span[] | null} window
 * @property {string | null} problem
 * @property {{ name: string, bytesDone: number, bytesTotal: number, secondsLeft: number | null } | null} progress
 * @property {Job | null} job
 */

/**
 * @typedef {object} Session
 * @property {number} pid
 * @property {string} user
 * @property {string} database
 * @property {string} application
 * @property {string | null} address
 * @property {string} state
 * @property {boolean} waitsForLock
 * @property {number} seconds
 * @property {number} sessionStart
 * @property {number | null} statementStart
 * @property {string} query
 * @property {number[]} blockedBy
 */

/** @typedef {{ instance: string, sessions: Session[] }} Activity */

/**
 * @typedef {{ process: string, clock: number, failed: number, seconds: number, buckets: number[] }} Counters
 * @typedef {{ at: string, bounds: number[], instances: { name: string, counters: Counters | null }[] }} Load
 */

/**
 * @typedef {object} Cost
 * @property {string | null} id
 * @property {string} user
 * @property {string} database
 * @property {string | null} query
 * @property {number} calls
 * @property {number} rows
 * @property {number} seconds
 * @property {number} maxSeconds
 */

/** @typedef {{ at: string, instances: string[], warnings: string[], statements: Cost[] }} Costs */

/**
 * @typedef {{ replicaset: string, rows: number, bytes: number }} TablePart
 * @typedef {{ schema: string, name: string, rows: number, rowBytes: number, indexBytes: number, parts: TablePart[] }} TableSize
 * @typedef {{ database: string, databases: string[], missing: string[], count: number, bytes: number, tables: TableSize[] }} Tables
 */

export {};
