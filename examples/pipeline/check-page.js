// check-page.js - clicks and types through the page in a real browser.
//
//   node check-page.js URL CHROMIUM [PICTURE]
//
// Expects the example's data, and leaves the members jkt-0002 and web-....  Prints a line "ok - ..." or
// "not ok - ..." for each promise, and with PICTURE writes a screenshot.
//
// A late response is one that is held back until the check releases it, so nothing depends on timing.
'use strict';
const { chromium } = require('playwright-core');

const [url, executablePath, picture] = process.argv.slice(2);
const PHONE = { width: 390, height: 600 };
let failed = 0;
let page;

function check(promise, got, wanted) {
  const [left, right] = [got, wanted].map((value) => JSON.stringify(value));
  console.log(`${left === right ? 'ok' : 'not ok'} - page: ${promise}`);
  if (left !== right) {
    failed += 1;
    console.log(`#   got ${left}\n#   not ${right}`);
  }
}

// ---- looking and typing ----

const button = (name) => page.getByRole('button', { name, exact: true });
const field = (label) => page.getByLabel(label, { exact: true });
const shown = (selector) => page.locator(`${selector}:visible`).allTextContents();
const cards = () => shown('#rows button');
const errors = () => shown('[role=alert]');
const focus = () => page.evaluate(() => document.activeElement.id || document.activeElement.textContent);
const entries = () => page.locator('#add input').evaluateAll((all) => all.map((input) => input.value).filter(Boolean));
const refusedFields = () => page.locator('#add input:invalid').evaluateAll((all) => all.map((input) => input.name));
const fits = () => page.evaluate(() => document.documentElement.scrollWidth <= document.documentElement.clientWidth);
const idle = () => page.locator('#loading').waitFor({ state: 'hidden' });

// Tells whether the top and the bottom of an element are in the window, with nothing over them.
function isInView(locator) {
  return locator.evaluate((element) => {
    const box = element.getBoundingClientRect();
    const middle = box.left + box.width / 2;
    return [box.top + 1, box.bottom - 1].every((y) => element.contains(document.elementFromPoint(middle, y)));
  });
}

// Returns the cards of a city from one number to another.
const run = (city, first, last) =>
  Array.from({ length: last - first + 1 }, (_, i) => `${city}-${String(first + i).padStart(4, '0')}`);

async function press(name) {
  await button(name).click();
  await idle();
}

// A person's double click: the pointer stays where it is, and the page has time to react to the first click.
async function pressTwice(name) {
  await button(name).hover();
  for (const clickCount of [1, 2]) {
    await page.mouse.down({ clickCount });
    await page.mouse.up({ clickCount });
    await idle();
  }
}

async function visit(query = '') {
  await page.goto(url + query);
  await idle();
}

async function goBack() {
  await page.goBack();
  await idle();
}

async function goForward() {
  await page.goForward();
  await idle();
}

async function startSearch(from, to) {
  await field('Cards from').fill(from);
  await field('to').fill(to);
  await page.keyboard.press('Enter');
}

async function search(from, to) {
  await startSearch(from, to);
  await idle();
}

async function enter(values) {
  await press('Add a member');
  for (const [label, value] of Object.entries(values)) await field(label).fill(value);
}

// ---- the network ----

// Adds members as another user would, without the page.
async function addElsewhere(ids) {
  const query = 'mutation ($member: MemberInput!) { createMember(input: { member: $member }) { member { id } } }';
  for (const id of ids) {
    const variables = { member: { id, name: 'Guest' } };
    const response = await page.request.post(`${url}graphql`, { data: { query, variables } });
    const { errors: refusals } = await response.json();
    if (refusals) throw new Error(refusals[0].message);
  }
}

// Gives the requests that contain the text to the handler.  Returns a function that ends this.
async function intercept(text, handler) {
  const choose = (route) => (route.request().postData().includes(text) ? handler(route) : route.fallback());
  await page.route('**/graphql', choose);
  return () => page.unroute('**/graphql', choose);
}

// Holds back the responses to the action's requests that contain the text.  Returns a function that releases them,
// waits until the page has dealt with them, and returns their number.
async function hold(text, action) {
  const held = [];
  let released = false;
  const { promise: first, resolve: arrived } = Promise.withResolvers();
  await intercept(text, (route) => {
    if (released) return route.fallback();
    held.push({ route, response: route.fetch() });
    return arrived();
  });
  await action();
  await Promise.race([first, page.waitForEvent('close')]);      // The second only sets a time limit.

  return async () => {
    released = true;
    for (const { route, response } of held) await route.fulfill({ response: await response });
    await page.evaluate(() => fetch('icon.svg').then((response) => response.text()));
    await idle();
    return held.length;
  };
}

// ---- the checks ----

async function ordinaryUse() {
  const complaints = [];
  page.on('console', (message) => message.type() === 'error' && complaints.push(message.text()));

  await visit();
  check('the first members are listed by card', await cards(), run('bdo', 1, 12));
  await press('Next');
  check('the next page goes on behind the first', await cards(), run('bdo', 13, 24));
  await press('Previous');
  check('the way back leads to the same page', await cards(), run('bdo', 1, 12));
  check('... and the keyboard can go on again', await focus(), 'next');

  await search('jog-0119', 'sub-0002');
  check('a range of cards is found', await cards(), ['jog-0119', 'jog-0120', 'sub-0001', 'sub-0002']);
  check('... and has one page', await button('Next').isDisabled(), true);

  await search('bdo-0001', '');
  await button('bdo-0002').press('Enter');
  await idle();
  check('the keyboard opens a member, and is there', await focus(), 'member-name');
  check('a history has the newest first',
    await page.locator('#history li').evaluateAll((all) => all.map((li) => li.lastChild.data)),
    ['City: Malang', 'Name: Kartika Wibowo\nCity: Bandung\nBorn: 1983\nE-mail: bdo-0002@example.org']);
  if (picture) await page.screenshot({ path: picture });

  await press('bdo-0003');
  const times = await page.locator('#loans time').evaluateAll((all) => all.map((time) => time.dateTime));
  check('all loans of a member are shown', times.length, 12);
  check('... the newest first', times, [...times].sort().reverse());

  await enter({ Card: 'bdo-0001', Name: 'Désirée Śrī', 'Year of birth': '2001' });
  await press('Add');
  check('a card that is taken is told in words', await errors(), ['Card bdo-0001 belongs to somebody already.']);
  check('... and the keyboard is where it was', await focus(), 'Add');
  await field('Card').fill('jkt-0002');
  check('an error goes when its field is changed', await errors(), []);
  await page.keyboard.press('Enter');
  await idle();
  check('a new member is shown', await shown('#member-facts'), ['jkt-0002 · born 2001']);
  check('... and the error is gone', await errors(), []);
  check('the browser has nothing to complain of', complaints, []);

  await page.context().setOffline(true);
  await press('Next');
  check('a server that does not answer is told in words', await errors(),
    ['The server does not answer. Please check the connection and try again.']);
}

async function searching() {
  await visit();
  await search(' Jog-0005', 'jog-0009');
  check('a search ignores case and blanks', await cards(), run('jog', 5, 9));
  await search('jog', 'jog');
  check('a search takes the beginning of a card', await cards(), run('jog', 1, 12));
  await search('jog-011', 'jog');
  check('... and ends with the last card that begins so', await cards(), run('jog', 110, 120));
  await search("jog 5' OR", '');
  check('a search for no card tells the format', await errors(),
    ['A card number is three letters, a dash and four digits, such as jkt-0001. Its beginning is enough.']);
  await search('sub', 'jog');
  check('a backward range is told', await errors(), ['The range is backward: sub comes after jog.']);
}

async function badEntries() {
  await visit();
  await enter({ Card: 'web-0001', Name: '   ', 'Year of birth': '2001' });
  check('the form refuses a name of spaces', await refusedFields(), ['name']);
  await enter({ Name: 'Adi', 'Year of birth': '2099' });
  check('the form refuses a birth in the future', await refusedFields(), ['born']);

  await page.locator('#add').evaluate((form) => { form.noValidate = true; });
  await press('Add');
  check("the table's refusal of that year is told in words", await errors(),
    ['The year of birth must be between 1900 and this year.']);
  await enter({ Name: '   ', 'Year of birth': '2001' });
  await press('Add');
  check("the table's refusal of that name is told in words", await errors(), ['A member needs a name.']);
  await search('web-0001', 'web-0001');
  check('... and the card stays free', await shown('#status'), ['No members there']);
}

async function doubleClick() {
  await visit();
  await enter({ Card: 'web-0002', Name: 'Budi' });
  const release = await hold('createMember', () => button('Add').dblclick());
  check('a save shows that it is under way', await shown('#loading'), ['Loading…']);
  check('a double click on Add saves once', await release(), 1);
  check('... without an error', [await shown('#notice'), await errors()], [['Card web-0002 is saved.'], []]);
}

async function lostResponses() {
  const unknown = ['It is not known whether card web-0003 was saved. It is safe to add the same member again.'];
  const failure = (errcode) => (route) =>
    route.fulfill({ json: { data: { createMember: null }, errors: [{ extensions: { exception: { errcode } } }] } });
  const losses = {
    'a lost response': (route) => route.fetch().then(() => route.abort()),
    "a proxy's timeout": (route) => route.fulfill({ status: 504, body: 'Gateway Timeout' }),
    'error 40003': failure('40003'),
    'a canceled COMMIT': failure('57014'),
    'a lost connection to PostgreSQL': failure('ECONNRESET'),
    'a failed COMMIT': (route) => route.fulfill({ status: 500, json: { errors: [{ message: 'failed' }] } }),
  };
  await visit();
  await enter({ Card: 'web-0003', Name: 'Citra', 'Year of birth': '1990' });
  for (const [loss, handler] of Object.entries(losses)) {
    const restore = await intercept('createMember', handler);
    await press('Add');
    check(`after ${loss}, a save is told as unknown`, await errors(), unknown);
    await restore();
  }
  await press('Add');
  check('the retry of a save that had arrived succeeds', [await shown('#notice'), await errors()],
    [['Card web-0003 is saved.'], []]);
  await enter({ Card: 'web-0003', Name: 'Citra' });
  await press('Add');
  check('... but not with other entries', await errors(), ['Card web-0003 belongs to somebody already.']);

  await enter({ Card: 'web-0004', Name: 'Dewi' });
  await intercept('memberById', (route) => route.abort());
  await press('Add');
  check('a save is told as saved if the read after it fails', [await shown('#notice'), await errors()],
    [['Card web-0004 is saved.'], ['The page could not be updated. Please reload it.']]);
}

async function proxyAnswers() {
  await visit();
  await enter({ Card: 'web-0005', Name: 'Eka' });
  const restore = await intercept('', (route) => route.fulfill({ status: 401, json: { message: 'Unauthorized' } }));
  await press('Add');
  check("a proxy's refusal is an error", await errors(), ['The server has refused this (HTTP 401).']);
  check('... and the form keeps its entries', await entries(), ['web-0005', 'Eka']);
  await restore();
  await intercept('', (route) => route.fulfill({ json: {} }));
  await press('Next');
  check('an answer without data is an error', await errors(),
    ['The database could not do this just now. Please try again in a moment.']);
}

async function lateMembers() {
  await visit();
  let release = await hold('bdo-0001', () => button('bdo-0001').click());
  check('a member shows that it is loading', await shown('#loading'), ['Loading…']);
  await press('bdo-0002');
  await release();
  check('a late member does not replace the next one', await shown('#member-name'), ['Kartika Wibowo']);

  release = await hold('bdo-0004', () => button('bdo-0004').click());
  await press('Add a member');
  await release();
  check('a late member does not replace the form', await shown('#side h2'), ['Add a member']);

  await enter({ Card: 'web-0006', Name: 'Farah' });
  release = await hold('createMember', () => button('Add').click());
  await button('bdo-0002').click();
  await page.locator('#member').waitFor();
  await release();
  check('a late save is told, and does not replace a member', [await shown('#notice'), await shown('#member-name')],
    [['Card web-0006 is saved.'], ['Kartika Wibowo']]);
}

async function lateLists() {
  await visit();
  let release = await hold('jog', () => startSearch('jog', ''));
  check('a list shows that it is loading', await shown('#loading'), ['Loading…']);
  await button('Next').click();
  await release();
  check("Next during a search shows that search's page 2", await cards(), run('jog', 13, 24));

  release = await hold('bdo-01', () => startSearch('bdo-01', ''));
  await button('Next').click();
  await search('sub', '');
  await release();
  check('a late search does not replace the next one', await cards(), run('sub', 1, 12));
}

async function closing() {
  await visit();
  await press('bdo-0005');
  await page.keyboard.press('Escape');
  check('Escape closes a member', await shown('#side h2'), []);
  check('... and the focus returns to its row', await focus(), 'bdo-0005');
  await press('bdo-0006');
  await press('Close');
  check('Close does the same', [await shown('#side h2'), await focus()], [[], 'bdo-0006']);

  await enter({ Card: 'web-0007', Name: 'Hana' });
  await press('Cancel');
  await press('Add a member');
  check('Cancel forgets the entries', await entries(), []);
  await page.keyboard.press('Escape');
  check('Escape closes an empty form, and returns to its button',
    [await shown('#side h2'), await focus()], [[], 'new']);
}

async function reloading() {
  await visit();
  await search('jog', 'jog-0020');
  await press('Next');
  await press('jog-0014');
  const member = await shown('#member-facts');
  await page.reload();
  await idle();
  check('a reload keeps the range and its page',
    [await field('Cards from').inputValue(), await field('to').inputValue(), await cards()],
    ['jog', 'jog-0020', run('jog', 13, 20)]);
  check('a reload keeps the member', [await shown('#member-facts'), await shown('.picked button')],
    [member, ['jog-0014']]);

  const text = `<b>'"&to=x#`;
  await visit(`?${new URLSearchParams({ member: text })}`);
  check("the address's text stays text", [await errors(), new URL(page.url()).searchParams.get('to')],
    [[`There is no card ${text}.`], null]);
}

async function longText() {
  const long = 'Llanfairpwllgwyngyll'.repeat(5);
  await visit('?from=web-0008&to=web-0008');
  await enter({ Card: 'web-0008', Name: `<b>${long}`, City: long, 'E-mail': `${long}@example.org` });
  await press('Add');
  check('a new member is listed, with markup as text', await shown('#rows td'), ['web-0008', `<b>${long}`, long, '']);
  for (const width of [1000, 390, 320]) {
    await page.setViewportSize({ width, height: 640 });
    check(`a long name, city and address need no scrolling sideways at ${width} px`, await fits(), true);
  }
  await visit();
  check('a narrow screen needs no scrolling sideways', await fits(), true);
}

async function growingList() {
  await addElsewhere(run('web', 1002, 1026));
  await visit('?from=web-1&to=web-1');
  await press('Next');
  await addElsewhere(['web-1001']);
  await press('Previous');
  check('after an addition, the previous page ends where the later one began', await cards(), run('web', 1002, 1013));
  await press('Previous');
  check('... and the new member is before it', await cards(), ['web-1001']);
  check('... on the first page', await button('Previous').isDisabled(), true);

  await enter({ Card: 'web-1000', Name: 'Gita' });
  await press('Add');
  check('the first page still begins with the first member after a save', await cards(), run('web', 1000, 1011));
  await press('Next');
  check('... and the next page goes on behind it', await cards(), run('web', 1012, 1023));
}

async function escaping() {
  const form = async () => [await shown('#side h2'), await entries()];
  const filled = [['Add a member'], ['web-7', 'Hana']];
  await visit();
  await enter({ Card: 'web-7', Name: 'Hana' });
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  check("Escape after the browser's refusal keeps the form and its entries", await form(), filled);

  await enter({ Card: 'web-7', Name: 'Hana' });
  await field('Cards from').press('Escape');
  check('Escape in the search box keeps them, too', await form(), filled);
  await press('bdo-0002');
  await field('Cards from').press('Escape');
  check('... and leaves a member open', await shown('#member-name'), ['Kartika Wibowo']);
}

async function steadyList() {
  const place = () => button('bdo-0005').boundingBox();
  await visit();
  const before = await place();
  await enter({ Card: 'web-0009', Name: 'Indah' });
  await press('Add');
  check('a notice does not move the list', await place(), before);
  await pressTwice('bdo-0005');
  check('a double click while it shows opens that member', await shown('.picked button'), ['bdo-0005']);
  await search('?', '');
  check('an error does not move the list', await place(), before);
}

// Presses a key several times, and returns what had the focus while it was out of view.
async function hiddenStops(key, times) {
  const hidden = [];
  for (let stop = 0; stop < times; stop += 1) {
    await page.keyboard.press(key);
    if (!await isInView(page.locator(':focus'))) hidden.push(await focus());
  }
  return hidden;
}

async function messagesOnPhone() {
  await page.setViewportSize(PHONE);
  await visit();
  await enter({ Card: 'bdo-0001', Name: 'Joko' });
  await button('Add').evaluate((add) => add.scrollIntoView({ block: 'end' }));
  await press('Add');
  check('on a phone, an error and the focus are both in view',
    [await isInView(page.locator('#error')), await isInView(button('Add'))], [true, true]);

  await field('Card').fill('web-0010');
  await press('Add');
  check('a notice does not cover the focus on its way up the list', await hiddenStops('Shift+Tab', 14), []);
  check('... or down', await hiddenStops('Tab', 13), []);
  check('... and is in view itself', await isInView(page.locator('#notice')), true);
}

async function backAndForward() {
  await visit();
  await press('bdo-0002');
  await press('bdo-0002');
  await goBack();
  check('Back leads from a member to the list', [await shown('#side h2'), await cards()], [[], run('bdo', 1, 12)]);
  check('... and to its row', await focus(), 'bdo-0002');
  await goForward();
  check('Forward opens the member again', await shown('#member-name'), ['Kartika Wibowo']);

  await search('jog', 'jog');
  await press('Next');
  await goBack();
  check('Back undoes the turn of a page', await cards(), run('jog', 1, 12));
  await goBack();
  check('Back undoes a search', [await field('Cards from').inputValue(), await cards()], ['', run('bdo', 1, 12)]);

  const release = await hold('sub', () => startSearch('sub', ''));
  await page.goBack();
  await release();
  check('a late search does not undo Back', [page.url(), await cards()], [url, run('bdo', 1, 12)]);
}

async function backFromForm() {
  await visit();
  await enter({ Card: 'web-0011', Name: 'Lestari' });
  await goBack();
  check('Back leads from the form to the list', [await shown('#side h2'), await cards()], [[], run('bdo', 1, 12)]);
  await goForward();
  check('Forward brings its entries back', await entries(), ['web-0011', 'Lestari']);
  await press('Add');
  await goBack();
  check('Back leads from a saved member to the list', [page.url(), await shown('#side h2')], [url, []]);
}

async function scrollingOnPhone() {
  const isMemberInView = async () =>
    await isInView(page.locator('#member-name')) && isInView(page.locator('#history li').first());
  await page.setViewportSize(PHONE);

  // The length of the list decides how much of the side is in view before the tap.
  const hiddenBelow = [];
  for (const last of run('bdo', 2, 12)) {
    await visit(`?to=${last}`);
    await press('bdo-0002');
    if (!await isMemberInView()) hiddenBelow.push(last);
  }
  check('on a phone, a tapped member is in view, however long the list is', hiddenBelow, []);

  await visit();
  await press('Next');
  check('Next shows the top of the list', await isInView(button('bdo-0013')), true);
  check('... and takes the focus there', await focus(), 'table');
  await press('Previous');
  check('so does Previous', await isInView(button('bdo-0001')), true);
  await press('Add a member');
  check('the whole form is in view', await isInView(page.locator('#add')), true);

  const release = await hold('allMembers', () => page.goto(`${url}?member=bdo-0002`));
  await page.locator('#member').waitFor();
  await release();
  check("a late list does not push a link's member out of view", await isMemberInView(), true);
}

// The height of the window decides whether a card, or the gap between two, scrolls under the pointer.
async function doubleClickOnPhone() {
  const opened = [];
  for (const extra of [0, 15, 30, 45]) {
    await page.setViewportSize({ ...PHONE, height: PHONE.height + extra });
    await visit();
    await press('Next');
    await button('Previous').evaluate((previous) => previous.scrollIntoView({ block: 'end' }));
    await pressTwice('Previous');
    opened.push(...await shown('.picked button'));
  }
  check('the second click of a double click opens no row that has scrolled under it', opened, []);
}

// The page's clock is set forward, so the check does not wait.
async function silentServer() {
  await page.clock.install();
  await visit();
  await enter({ Card: 'web-0012', Name: 'Made' });
  let release = await hold('createMember', () => button('Add').click());
  await page.clock.fastForward('00:35');
  await idle();
  check('a save without a response ends as unknown', await errors(),
    ['It is not known whether card web-0012 was saved. It is safe to add the same member again.']);
  await release();
  await press('Add');
  check('... and can be repeated', await shown('#notice'), ['Card web-0012 is saved.']);

  release = await hold('allMembers', () => button('Next').click());
  await page.clock.fastForward('00:35');
  await idle();
  check('a read without a response ends, too', await errors(),
    ['The server does not answer. Please check the connection and try again.']);
  await release();
}

async function typedCards() {
  await visit();
  await enter({ Card: 'WEB-0013 ', Name: 'Nur', City: '\u200B' });
  await press('Add');
  check('the form takes a card in capitals and with a blank', await shown('#notice'), ['Card web-0013 is saved.']);
  check('an invisible city is no city', await shown('#member-facts'), ['web-0013']);
  await visit('?member=BDO-0002+');
  check('the address takes such a card, too', [await shown('#member-name'), await shown('.picked button')],
    [['Kartika Wibowo'], ['bdo-0002']]);
  await visit('?member=%00');
  check('a card with NUL is no failure of the database', await errors(), ['There is no card \0.']);
}

async function unfitTexts() {
  const badCharacter = 'An entry has a character that cannot be stored. Please type it anew.';
  const tooLong = 'A name, a city or an e-mail address may have at most 250 characters.';
  const refusals = [
    ['a name with NUL', 'Name', 'Oka\0', badCharacter],
    ['a city with NUL', 'City', 'Ubud\0', badCharacter],
    ['a name that is too long for the index', 'Name', 'a'.repeat(40000), tooLong],
    ['a name that is too long for the gateway', 'Name', 'a'.repeat(200000), tooLong],
    ['a long city', 'City', 'a'.repeat(251), tooLong],
  ];
  await visit();
  await enter({ Card: 'web-0014', Name: '\u200B' });
  check('the form refuses a name of a zero-width space', await refusedFields(), ['name']);

  for (const [what, label, text, words] of refusals) {
    await enter({ Card: 'web-0014', Name: 'Oka', City: '' });
    await field(label).evaluate((input, value) => { input.value = value; }, text);
    await press('Add');
    check(`${what} is refused in words`, await errors(), [words]);
  }
}

const PARTS = [
  ordinaryUse,
  searching,
  badEntries,
  doubleClick,
  lostResponses,
  proxyAnswers,
  lateMembers,
  lateLists,
  closing,
  reloading,
  longText,
  growingList,
  escaping,
  steadyList,
  messagesOnPhone,
  backAndForward,
  backFromForm,
  scrollingOnPhone,
  doubleClickOnPhone,
  silentServer,
  typedCards,
  unfitTexts,
];

// Each part has a page of its own, so one that breaks off leaves the others to be checked.
async function main(browser) {
  const thrown = [];
  for (const part of PARTS) {
    page = await browser.newPage({ viewport: { width: 1000, height: 680 }, locale: 'en-GB', timezoneId: 'UTC' });
    page.setDefaultTimeout(20000);
    page.on('pageerror', (error) => thrown.push(String(error)));
    await part().catch((error) => check(`${part.name} runs to its end`, error.stack, ''));
    await page.close();
  }
  check('the script never throws', thrown, []);
}

const args = ['--disable-background-networking', '--disable-component-update', '--disable-sync'];
chromium.launch({ executablePath, args })
  .then((browser) => main(browser).finally(() => browser.close()))
  .catch((error) => {
    failed += 1;
    console.log(`not ok - page: ${String(error.message).split('\n')[0]}`);
    console.error(error);
  })
  .finally(() => process.exit(failed ? 1 : 0));
