// A browser for the tests of the page, and the way to the cluster, which PageBrowserTests.cs keeps.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const { PAGE_PACKAGES, PAGE_CHROMIUM } = process.env;
const require = createRequire(join(PAGE_PACKAGES, 'package.json'));
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

export const browser = await require('playwright-core').chromium.launch({
  executablePath: PAGE_CHROMIUM,
  args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
});

/** Requests to other hosts, errors of scripts, and what the Content-Security-Policy has refused. */
export const faults = [];

/** Has something done to the cluster, and gives the answer. */
export async function order(verb, what) {
  console.log(`!${verb} ${what}`);
  return (await answers.next()).value;
}

export async function open(address, options = {}) {
  const context = await browser.newContext({ viewport: { width: 1360, height: 860 }, locale: 'en', ...options });
  await context.route(url => url.origin !== address, route => {
    faults.push(`a request to ${route.request().url()}`);
    return route.abort();
  });
  const page = await context.newPage();
  page.setDefaultTimeout(120_000);
  page.on('pageerror', error => faults.push(error.stack));
  page.on('console', message => message.type() === 'error' && !message.text().startsWith('Failed to load resource') && faults.push(message.text()));
  await page.goto(address);
  return page;
}

/** By keyboard alone. */
export async function logIn(page, user, password) {
  await page.fill('[name=username]', user);
  await page.keyboard.press('Tab');
  await page.keyboard.type(password);
  await page.keyboard.press('Enter');
}

/** Saves a screenshot. Asserts that axe finds nothing, and that nothing is wider than the window. */
export async function look(page, name) {
  await page.screenshot({ path: join(PAGE_PACKAGES, 'screenshots', `${name}.png`), fullPage: true });
  await page.evaluate(`window.axe || void function () { ${require('axe-core').source} }()`);

  // axe takes its time, and must not meet elements that are being exchanged
  const { violations, passes } = await page.evaluate(async () => {
    const app = document.getElementById('app'), still = app.cloneNode(true);
    const focused = document.activeElement;
    app.replaceWith(still);
    still.id = 'still';
    const hidden = document.body.appendChild(Object.assign(document.createElement('div'), { hidden: true }));
    hidden.append(app);
    try {
      return await axe.run({ exclude: ['#app'] }, { preload: false });
    } finally {
      still.replaceWith(app);
      hidden.remove();
      focused.focus();
    }
  });
  assert.deepEqual(violations.map(({ id, nodes }) => `${name}, ${id}: ${nodes.map(node => `${node.html} ${node.failureSummary}`).join('\n')}`), []);
  assert.ok(passes.find(rule => rule.id === 'color-contrast')?.nodes.length > 5, `axe has not seen ${name}`);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than its window`);
}
