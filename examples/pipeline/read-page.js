// read-page.js - pages through the whole list of members in a real browser, and prints its rows.
//
//   node read-page.js URL CHROMIUM
//
// A line for each member: card, name, city and year of birth, with tabs between.
'use strict';
const { chromium } = require('playwright-core');

const [url, executablePath] = process.argv.slice(2);

async function main(page) {
  const next = page.getByRole('button', { name: 'Next', exact: true });
  await page.goto(url);
  await page.locator('#rows tr').first().waitFor();
  for (;;) {
    const rows = await page.locator('#rows tr').evaluateAll((all) =>
      all.map((row) => Array.from(row.cells, (cell) => cell.textContent).join('\t')));
    console.log(rows.join('\n'));
    if (await next.isDisabled()) return;
    const title = await page.locator('#status').textContent();
    await next.click();
    await page.locator('#status', { hasNotText: title }).waitFor();
  }
}

(async () => {
  const browser = await chromium.launch({ executablePath });
  try {
    const page = await browser.newPage();
    page.setDefaultTimeout(20000);
    await main(page);
  } finally {
    await browser.close();
  }
})().catch((error) => {
  console.error(error);
  process.exitCode = 1;
});
