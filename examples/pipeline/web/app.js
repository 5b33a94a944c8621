// app.js - lists members, pages, searches by card number, shows a history, adds a member.
import { currentView, isSame, remember } from './address.js';
import { CARD_FORMAT, FIRST_PAGE, Failure, addMember, readMember, readPage } from './api.js';
import { clearMessages, tell } from './messages.js';

const $ = (id) => document.getElementById(id);

// Cards are stored in small letters, and may be typed in any case and with blanks around them.
const tidyCard = (typed) => typed.trim().toLowerCase();
const CARD = /^[a-z]{3}-[0-9]{4}$/;
const CARD_BEGINNING = /^([a-z]{0,3}|[a-z]{3}-[0-9]{0,4})$/;

// ---- messages and waiting ----

// Runs what a click wants; a failure is told in words, and leaves the page as it was.
async function attempt(action) {
  clearMessages();
  try {
    await action();
  } catch (error) {
    if (error instanceof Failure) tell('error', error.message);
    else if (error.name !== 'AbortError') throw error;
  }
}

document.addEventListener('input', clearMessages);

// The last click wins: it aborts what its part of the page, the list or the side, was waiting for.
const claims = new Map();
const isBusy = (part) => $(part).ariaBusy === 'true';

function claim(part) {
  claims.get(part)?.abort();
  claims.set(part, new AbortController());
  $(part).ariaBusy = 'false';
  return claims.get(part).signal;
}

async function load(part, read) {
  const signal = claim(part);
  $(part).ariaBusy = 'true';
  try {
    return await read(signal);
  } finally {
    if (!signal.aborted) $(part).ariaBusy = 'false';
  }
}

// ---- scrolling ----

// On a narrow screen the side is below the list.  The focus alone would bring no more than its first line into view.
function revealSide() {
  const isBelowList = $('side').offsetTop > $('list').offsetTop;
  if (isBelowList) $('side').scrollIntoView({ block: 'nearest' });
}

const sideHasFocus = () => $('side').contains(document.activeElement);

// Next and Previous are below the list, and may be all that is in view of it.
function revealList() {
  const isTopInView = $('rows').getBoundingClientRect().top >= 0;
  if (isTopInView || sideHasFocus()) return;
  $('list').scrollIntoView({ block: 'start' });
  $('table').focus({ preventScroll: true });
}

// If the first click of a double click scrolls or changes the page, the second lands on what nobody aimed at.
let firstTarget;

function ignoreStrayClick(event) {
  const isRepeated = event.detail > 1;
  if (!isRepeated) {
    firstTarget = event.target;
  } else if (event.target !== firstTarget) {
    event.preventDefault();
    event.stopPropagation();
  }
}

document.addEventListener('mousedown', ignoreStrayClick, { capture: true });
document.addEventListener('click', ignoreStrayClick, { capture: true });

// ---- the list ----

let listed;         // the shown page: its range and position, and the positions `previous` and `next`
let listing;        // the promise of the page that was asked for last
let picked = null;  // the card of the member in the side

function row(member) {
  const tr = document.createElement('tr');
  const open = document.createElement('button');
  open.type = 'button';
  open.textContent = member.id;
  open.addEventListener('click', () => attempt(() => openMember(member.id)));
  for (const value of [open, member.name, member.city, member.born]) tr.insertCell().append(value ?? '');
  tr.cells[3].className = 'number';
  tr.dataset.id = member.id;
  tr.classList.toggle('picked', member.id === picked);
  return tr;
}

function cardButton(card) {
  return Array.from($('rows').rows).find((tr) => tr.dataset.id === card)?.querySelector('button');
}

function unbroken(text) {
  const span = document.createElement('span');
  span.className = 'unbroken';
  span.textContent = text;
  return span;
}

// Pages have no numbers, since each new member would change those of all later pages.
function pageTitle(members) {
  if (members.length === 0) return ['No members there'];
  if (members.length === 1) return [members[0].id];
  return [unbroken(members[0].id), ' to ', unbroken(members.at(-1).id)];
}

function drawPage(page) {
  const focused = document.activeElement;
  const focusedCard = focused.closest('tr')?.dataset.id;
  $('rows').replaceChildren(...page.members.map(row));
  $('status').replaceChildren(...pageTitle(page.members));
  $('previous').disabled = !page.previous;
  $('next').disabled = !page.next;

  cardButton(focusedCard)?.focus();
  // Who came to the end with the keyboard goes on with the way back.
  if (focused.disabled) $(focused.id === 'next' ? 'previous' : 'next').focus();
}

async function readAndDrawPage(range, position) {
  const page = await load('list', (signal) => readPage(range, position, signal));
  listed = { range, position: page.previous ? position : FIRST_PAGE, previous: page.previous, next: page.next };
  drawPage(page);
  // A list of another length has moved the side.
  if (sideHasFocus()) revealSide();
}

function showPage(range, position) {
  listing = readAndDrawPage(range, position);
  return listing;
}

// Like the other functions named open..., it shows what the user has asked for, as a step that Back undoes.
async function openPage(range, position) {
  await showPage(range, position);
  remember({ range: listed.range, position: listed.position });
  revealList();
}

function enteredRange() {
  const from = tidyCard($('search').elements.from.value);
  const to = tidyCard($('search').elements.to.value);
  if (!CARD_BEGINNING.test(from) || !CARD_BEGINNING.test(to)) {
    throw new Failure(`${CARD_FORMAT} Its beginning is enough.`);
  }
  if (from.slice(0, to.length) > to) throw new Failure(`The range is backward: ${from} comes after ${to}.`);
  return { from, to };
}

// Turns the page of the list that was asked for last, also if that has not arrived yet.
async function turn({ target: button }) {
  if (isBusy('list')) await listing;
  if (button.disabled) return;
  await openPage(listed.range, listed[button.id]);
}

$('search').addEventListener('submit', (event) => {
  event.preventDefault();
  attempt(() => openPage(enteredRange(), FIRST_PAGE));
});
$('next').addEventListener('click', (event) => attempt(() => turn(event)));
$('previous').addEventListener('click', (event) => attempt(() => turn(event)));

// ---- the side ----

// Shows one of the side's parts, and marks the row of the member in it.
function showSide(shown, card = null) {
  claim('side');
  for (const part of ['hint', 'member', 'add']) $(part).hidden = part !== shown;
  for (const tr of $('rows').rows) tr.classList.toggle('picked', tr.dataset.id === card);
  picked = card;
}

function hideSide() {
  const opener = cardButton(picked) ?? $('new');
  showSide('hint');
  opener.focus();
}

function closeSide() {
  if (!$('add').hidden) $('add').reset();
  clearMessages();
  hideSide();
  remember({ member: null, isAdding: false });
}

$('close').addEventListener('click', closeSide);
$('cancel').addEventListener('click', closeSide);

// Escape also dismisses the browser's messages and suggestions, so it must never discard what was typed.
function escapeClosesSide(event) {
  const isForField = event.isComposing || $('search').contains(event.target);
  const isOpen = $('hint').hidden || isBusy('side');
  const showsEntries = !$('add').hidden && Array.from($('add').querySelectorAll('input')).some((input) => input.value);
  return isOpen && !isForField && !showsEntries;
}

document.addEventListener('keydown', (event) => {
  if (event.key === 'Escape' && escapeClosesSide(event)) closeSide();
});

// ---- one member ----

const LABELS = { name: 'Name', city: 'City', born: 'Born', email: 'E-mail' };
const clock = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

function entry(at, text) {
  const li = document.createElement('li');
  const time = document.createElement('time');
  time.dateTime = at;
  time.textContent = clock.format(new Date(at));
  li.append(time, text);
  return li;
}

function historyEntry(state) {
  const written = Object.keys(LABELS).filter((field) => state[field] !== null);
  return entry(state.at, written.map((field) => `${LABELS[field]}: ${state[field]}`).join('\n'));
}

function loanEntry({ at, title, author }) {
  return entry(at, author ? `${title}, ${author}` : title);
}

async function showMember(id) {
  const member = await load('side', (signal) => readMember(id, signal));
  if (!member) throw new Failure(`There is no card ${id}.`);
  const facts = [id, member.city, member.born && `born ${member.born}`];
  $('member-name').textContent = member.name ?? id;
  $('member-facts').textContent = facts.filter(Boolean).join(' · ');
  $('history').replaceChildren(...member.history.nodes.map(historyEntry));
  $('loans').replaceChildren(...member.loans.nodes.map(loanEntry));
  if (member.loans.nodes.length === 0) $('loans').append('Nothing yet');
  showSide('member', id);
  revealSide();
  $('member-name').focus();
}

async function openMember(id, { replace = false } = {}) {
  await showMember(id);
  remember({ member: id, isAdding: false }, { replace });
}

// ---- a new member ----

// Any character but a blank, a control character, or one that has no shape, such as the zero-width space.
const VISIBLE = /[^\s\p{Control}\p{Default_Ignorable_Code_Point}]/u;

function enteredMember() {
  const member = {};
  for (const [name, value] of new FormData($('add'))) {
    member[name] = VISIBLE.test(value) ? value.trim() : null;
  }
  if (member.id) member.id = tidyCard(member.id);
  if (member.born) member.born = Number(member.born);
  return member;
}

// The form takes no second click, and no changes, until the outcome is there.
async function save(member) {
  const focused = document.activeElement;
  $('fields').disabled = true;
  try {
    await addMember(member);
  } finally {
    $('fields').disabled = false;
    if (document.activeElement === document.body) focused.focus();
  }
}

async function add() {
  const member = enteredMember();
  const otherClick = claim('side');
  await save(member);
  $('add').reset();
  tell('notice', `Card ${member.id} is saved.`);
  try {
    const updates = [];
    // The member takes the form's place in the history, too: Back should not lead to an empty form.
    if (!otherClick.aborted) updates.push(openMember(member.id, { replace: true }));
    if (listed && !isBusy('list')) updates.push(showPage(listed.range, listed.position));
    await Promise.all(updates);
  } catch (error) {
    throw error instanceof Failure ? new Failure('The page could not be updated. Please reload it.') : error;
  }
}

function showForm() {
  showSide('add');
  $('add').elements.born.max = new Date().getFullYear();
  revealSide();
  $('add').elements.id.focus();
}

function openForm() {
  clearMessages();
  showForm();
  remember({ member: null, isAdding: true });
}

$('add').elements.name.pattern = `.*${VISIBLE.source}.*`;
$('new').addEventListener('click', openForm);
$('add').addEventListener('submit', (event) => {
  event.preventDefault();
  attempt(add);
});

// ---- the start, Back and Forward ----

async function restoreList({ range, position }) {
  claim('list');
  if (isSame([range, position], [listed?.range, listed?.position])) return;
  $('search').elements.from.value = range.from;
  $('search').elements.to.value = range.to;
  await showPage(enteredRange(), position);
  revealList();
}

// The form keeps its entries while it is hidden, so Forward brings them back.
async function restoreSide({ member, isAdding }) {
  claim('side');
  if (isAdding) {
    showForm();
  } else if (member) {
    const card = tidyCard(member);
    if (!CARD.test(card)) throw new Failure(`There is no card ${member}.`);
    if (card !== picked) await showMember(card);
  } else if ($('hint').hidden) {
    hideSide();
  }
}

function restoreView() {
  const view = currentView();
  attempt(() => restoreList(view));
  attempt(() => restoreSide(view));
}

// The browser would scroll before the view is read again, and away from the focus.
history.scrollRestoration = 'manual';
window.addEventListener('popstate', restoreView);
restoreView();
