// The largest tables of a database, and how their rows are spread over the replicasets.
/** @import { TableSize, Tables } from './types.js' */
import { Feed } from './api.js';
import { h } from './dom.js';
import { cell, choice, meter, notice, reasonOf, search, table, visible } from './parts.js';
import { count, list, size, t } from './words.js';

const ROUTE = 'tables';

/** The answer lists only the largest tables, so the server does the search. */
class TableFeed extends /** @type {typeof Feed<Tables>} */ (Feed) {
  wish = { database: '', find: '' };

  /** @param {Partial<TableFeed['wish']>} change */
  choose(change) {
    this.route = `${ROUTE}?${new URLSearchParams(Object.assign(this.wish, change))}`;
    this.renew();
  }

  forget() {
    super.forget();
    this.choose({ database: '', find: '' });
  }
}

// Thousands of tables take the primary a while, so they are asked for less often.
export const tables = new TableFeed(ROUTE, (_, took) => Math.min(30000, Math.max(5000, 50 * took)));

/**
 * @param {TableSize} one
 * @param {number} total The bytes of all tables.
 */
function row(one, total) {
  const bytes = one.rowBytes + one.indexBytes;
  const parts = one.parts.toSorted((first, second) => second.bytes - first.bytes)
    .map(part => one.parts.length > 1 ? `${part.replicaset}\u00a0(${size(part.bytes)})` : part.replicaset);
  return h('tr', { key: JSON.stringify([one.schema, one.name]), 'data-table': one.name },
    cell(t.table, h('b', null, visible(one.name)), h('small', null, visible(one.schema))),
    cell(t.size, h('b', null, size(bytes)), meter(total > 0 ? bytes / total : 0)),
    cell(t.rows, count(one.rows)),
    cell(t.data, size(one.rowBytes)),
    cell(t.indexes, size(one.indexBytes)),
    cell(t.replicasets, h('small', null, list(parts))));
}

/** @param {Tables} seen */
function listing(seen) {
  const columns = [t.table, t.size, t.rows, t.data, t.indexes, t.replicasets];
  return [
    seen.missing.length > 0 && notice('warn', t.sizesMissing(list(seen.missing))),
    seen.count > 0 && h('p.quiet', { key: 'total' },
      t.tablesTotal(count(seen.count), size(seen.bytes)),
      seen.count > seen.tables.length && ` ${t.firstOf(seen.tables.length, count(seen.count))}`),
    seen.count > 0
      ? h('div.panel.list.figures.tables', { key: 'list' }, table(columns, seen.tables.map(one => row(one, seen.bytes))))
      : h('p.panel.quiet', null, tables.wish.find ? t.noMatch : t.noTables),
  ];
}

export function tablesView() {
  const seen = tables.value;
  const chosen = tables.wish.database || (seen?.database ?? '');
  const databases = Object.fromEntries([...seen?.databases ?? [], chosen].map(name => [name, name]));
  return h('div.stack', { key: 'tables' },
    h('div.title', { key: 'title' },
      h('div', null, h('h1', null, t.tables), h('p.quiet', null, t.tablesHint)),
      h('div.filters', null,
        Object.keys(databases).length > 1 && choice(t.database, databases, chosen, database => tables.choose({ database })),
        search(t.findTable, tables.wish.find, find => tables.choose({ find })))),
    tables.failure ? notice('bad', reasonOf(tables.failure)) : seen ? listing(seen) : h('p.panel.quiet', null, t.loading));
}
