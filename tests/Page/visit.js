// An administrator's night: i1 in zone A and i2 in zone B have the rows, i3 in zone C is the arbiter and serves the page.
import assert from 'node:assert/strict';
import { browser, faults, logIn, look, open, order } from './browser.js';
import { checkFigures } from './figures.js';

const { PAGE_ADDRESS, PAGE_PASSWORD } = process.env;
const page = await open(PAGE_ADDRESS);
const sees = (selector, text, where = page) => where.locator(selector, { hasText: text }).first().waitFor();
const press = name => page.getByRole('button', { name, exact: true }).first().click();
const go = name => page.getByRole('link', { name, exact: true }).click();

async function comeIn() {
  await logIn(page, 'admin', 'not the password');
  await sees('.notice', 'Wrong user or password');
  await look(page, 'login');
  await logIn(page, 'admin', PAGE_PASSWORD);
  await sees('.verdict', 'Survives the loss of any one zone or instance');
  await sees('.headline', 'All is well');
  assert.deepEqual(await page.locator('.domain b').allInnerTexts(), ['A', 'B', 'C']);
  await sees('[data-instance=i2]', /Rows\s+20,000/);
  await look(page, 'light');

  await page.focus('[data-domain=A]');
  await sees('.loss', /If zone A is lost.*Nothing is lost.*One copy is left/s);
  await page.keyboard.press('Tab');
  await sees('.loss', 'If zone B is lost');
  await press('Light or dark');
  await page.click('[data-instance=i1]');
  await sees('.loss', /If i1 is lost.*One copy is left of default_1.*UUID/s);
  await look(page, 'dark');
  await page.keyboard.press('Escape');
  await press('Light or dark');
}

/** Milliseconds from before the order until the headline names the zone. */
async function timeToTell(verb) {
  await sees('.headline', 'All is well');
  await page.evaluate(() => {
    window.told = new Promise(resolve => new MutationObserver(() => {
      if (document.querySelector('.headline').textContent.startsWith('Zone A (i1) does not answer')) {
        resolve(Date.now());
      }
    }).observe(document.body, { subtree: true, childList: true, characterData: true }));
  });
  const begun = Date.now();
  await order(verb, 'i1');
  await sees('.headline', 'Zone A (i1) does not answer');
  return await page.evaluate(() => window.told) - begun;
}

async function loseZone() {
  // a busy machine may spoil a try, but cannot make one faster
  const times = [await timeToTell('kill')];
  while (times.at(-1) >= 1000 && times.length < 8) {
    await order('start', 'i1');
    times.push(await timeToTell('kill'));
  }

  console.log(`the loss of a zone was told after ${times.join(', ')} ms`);
  assert.ok(times.at(-1) < 1000);
  await sees('.verdict', /Clients are served.*default_1: 1 of 2 copies in sync.*Would not survive the loss of: zone B, zone C/s);
  assert.doesNotMatch(await page.innerText('[data-instance=i1]'), /not in sync/i);
  await page.hover('[data-domain=B]');
  await sees('.loss', /Service would stop.*The last in-sync copy of default_1/s);
  await look(page, 'zone-lost');
}

async function backUp() {
  await go('Backups');
  await press('Back up now');
  await sees('.notice', 'The backup is complete');
  await press('Verify');
  await sees('.notice', 'The backup is intact');
  await press('Test restore');
  await sees('.notice', 'all rows compared');
  await sees('tr[data-backup]', /took \d/);

  await order('sql', 'DELETE FROM orders WHERE id > 100');

  // the line has whole seconds, and may be shorter than one at first
  await page.waitForFunction(line => Number(line.max) > Number(line.min), await page.locator('.line input').elementHandle());
  await page.focus('.line input');
  await page.keyboard.press('Home');
  await sees('.command', /picodata restore --path \S+ --archive \S+ --to-(time|lsn) \S+ --instance-dir restored/);
  await look(page, 'backups');
  assert.equal(await order('run', await page.locator('.command code').textContent()), '0');
}

async function cancelStatement() {
  await go('Sessions');
  await order('begin', "SELECT pg_sleep(600), '<img src=x onerror=alert(1)>' -- \u202e");
  await sees('.statement', '<img src=x onerror=alert(1)>');
  await sees('.statement', '-- \\u202e');
  await look(page, 'sessions');
  await page.locator('tr', { hasText: 'pg_sleep' }).getByRole('button', { name: 'Cancel' }).click();
  assert.equal(await order('end', ''), '57014');
}

async function findSlowStatement() {
  await checkFigures(page);
  await go('Statements');
  await order('sql', `SELECT ${Array.from({ length: 200 }, (_, n) => `id AS "<b>${n}"`).join(', ')} FROM orders`);
  for (let id = 1; id <= 20; id++) {
    await order('sql', `SELECT note FROM orders WHERE id = ${id}`);
  }

  // One run could fall into an interval that is left out, as when i1 is declared offline.
  const slow = page.locator('.costs tr:has-text("count(*) FROM orders") [data-column="Mean time"]', { hasText: /\d{3}\sms|\d\ss/ });
  for (let runs = 0; !await slow.isVisible(); runs++) {
    assert.ok(runs < 200, 'the slow statement is not listed');
    await order('sql', 'SELECT pg_sleep(0.3), count(*) FROM orders');
  }

  await sees('.stack', 'Successful statements in the last');
  await sees('.graph:has-text("Latency") .second', /max (\d{3}\sms|[\d.]+\ss)/);
  await sees('.graph:has-text("per second") .first', /max [1-9]/);
  assert.match(await page.locator('path.curve.first').first().getAttribute('d'), /^M[\d. ]+H[\d.]+V/);
  await page.locator('.plot').first().hover();
  await page.locator('path.pointer').nth(1).waitFor({ state: 'attached' });

  await page.getByLabel('Period').selectOption('All time');
  await sees('.costs tr:has-text("SELECT note FROM orders WHERE id = $1") [data-column=Calls]', /^20$/);
  await sees('.costs .statement', '"<b>1"');
  await look(page, 'statements');
  await page.getByLabel('Order by').selectOption('Calls');
  const calls = (await page.locator('.costs [data-column=Calls]').allTextContents()).map(Number);
  assert.deepEqual(calls, calls.toSorted((one, other) => other - one));
  await page.getByLabel('Find a statement').fill('SELECT ID');
  await sees('.costs tbody tr:only-child', '"<b>1"');
  await page.getByLabel('Find a statement').fill('pg_stat_');
  await sees('.panel', 'Nothing matches the search');
}

async function findLargeTable() {
  await order('sql', "CREATE TABLE customers (id int PRIMARY KEY, name text UNIQUE); INSERT INTO customers VALUES (1, 'Ann')");
  await order('sql', 'CREATE DATABASE empty');
  await go('Tables');
  await sees('.tables tbody tr:first-child', /orders.*KiB.*100.*default_1/s);
  await sees('[data-table=customers]', 'public');
  await look(page, 'tables');
  await page.getByLabel('Find a table').fill('cust');
  await sees('.stack', 'in 1 table.');
  await page.getByLabel('Database').selectOption('empty');
  await sees('.panel', 'Nothing matches the search');
}

async function endBlocker() {
  await go('Sessions');
  const holder = await order('hold', "BEGIN; UPDATE orders SET note = 'held' WHERE id = 1 RETURNING pg_backend_pid()");
  await order('begin', "UPDATE orders SET note = 'waited' WHERE id = 1 RETURNING note");
  await sees(`.blocking tr:first-child[data-pid="${holder}"]`, /idle in transaction.*blocks 1 session/s);
  await sees('.blocking tr.waiter', new RegExp(`blocked by #${holder}.*waited`, 's'));
  await look(page, 'blocking');
  page.once('dialog', dialog => dialog.accept());
  await press('Disconnect');
  assert.equal(await order('finish', ''), 'waited');
  await page.locator('.blocking').waitFor({ state: 'detached' });
}

async function onTelephone() {
  const small = await open(PAGE_ADDRESS, { viewport: { width: 360, height: 740 }, locale: 'ru', colorScheme: 'dark', hasTouch: true });
  await logIn(small, 'clerk', PAGE_PASSWORD);
  await sees('.headline', 'не отвечает. Клиенты обслуживаются', small);
  await look(small, 'narrow');
  await small.tap('[data-domain=C]');
  await sees('.loss', 'Пропадёт кворум', small);
  await small.screenshot({ path: `${process.env.PAGE_PACKAGES}/screenshots/narrow-loss.png` });
  await small.tap('a[href="#backups"]');
  await sees('tr[data-backup]', 'полный', small);
  assert.equal(await small.getByRole('button', { name: 'Сделать бэкап' }).count(), 0);
  await look(small, 'narrow-backups');
  await small.tap('a[href="#statements"]');
  await small.getByLabel('Период').selectOption('all');
  await sees('.costs', 'Нет прав на их просмотр', small);
  assert.equal(await small.locator('.costs', { hasText: 'orders' }).count(), 0);
  await sees('.notice', 'Нет данных от i1', small);
  await look(small, 'narrow-statements');
  await order('sql', 'GRANT SELECT ON orders TO clerk');
  await small.tap('a[href="#tables"]');
  await sees('tr:only-child[data-table=orders]', 'КиБ', small);
  await look(small, 'narrow-tables');
  await order('sql', 'REVOKE SELECT ON orders FROM clerk');
  await order('sql', 'DROP USER clerk');
  await sees('.notice', 'Сессия завершена', small);
  await small.close();
}

async function loseAll() {
  await go('Cluster');
  await order('kill', 'i2');
  await sees('.verdict', /No majority. Clients are not served.*They are on i2.*picodata recover --plan/s);
  await look(page, 'no-majority');
  await page.reload();
  await press('admin · Log out');
  await logIn(page, 'admin', PAGE_PASSWORD);
  await sees('.headline', 'No majority');
  await go('Backups');
  await sees('.notice', 'The primary does not answer');
  await sees('.command', 'picodata restore');
  await order('kill', 'i3');
  await sees('.headline', 'i3 does not answer this page');
}

try {
  for (const step of [comeIn, loseZone, backUp, cancelStatement, findSlowStatement, findLargeTable, endBlocker, onTelephone, loseAll]) {
    await step();
    assert.deepEqual(faults, []);
  }
} catch (failure) {
  console.log(`the page says:\n${await page.innerText('body')}\n${faults.join('\n')}`);
  console.log(failure);
  process.exitCode = 1;
}

await browser.close();
process.exit();
