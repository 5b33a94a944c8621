// api.js - what the page asks of the gateway, and its failures in words.

// Its message is for the page's reader.  `code` is the SQLSTATE, if PostgreSQL has given one.
export class Failure extends Error {
  constructor(message, code) {
    super(message);
    this.code = code;
  }
}

export const CARD_FORMAT = 'A card number is three letters, a dash and four digits, such as jkt-0001.';

const TOO_LONG = 'A name, a city or an e-mail address may have at most 250 characters.';

const CONSTRAINTS = new Map([
  ['member_id', CARD_FORMAT],
  ['member_name', 'A member needs a name.'],
  ['member_length', TOO_LONG],
  ['member_born', 'The year of birth must be between 1900 and this year.'],
]);
const TAKEN = '23505';              // unique_violation
const BAD_CHARACTER = '22021';      // character_not_in_repertoire: no text of PostgreSQL can contain NUL
const CONTENT_TOO_LARGE = 413;

// `member` is the one that the request was to save, if any.
function inWords(status, { errcode, constraint }, member) {
  if (errcode === TAKEN) return `Card ${member.id} belongs to somebody already.`;
  if (CONSTRAINTS.has(constraint)) return CONSTRAINTS.get(constraint);
  if (errcode === BAD_CHARACTER) return 'An entry has a character that cannot be stored. Please type it anew.';
  if (member && status === CONTENT_TOO_LARGE) return TOO_LONG;
  if (status >= 400 && status < 500) return `The server has refused this (HTTP ${status}).`;
  // Any other error may be that of COMMIT, and the gateway drops the WARNING that says whether rows were written.
  if (member) return `It is not known whether card ${member.id} was saved. It is safe to add the same member again.`;
  if (!status) return 'The server does not answer. Please check the connection and try again.';
  return 'The database could not do this just now. Please try again in a moment.';
}

// A browser waits for minutes, and the form is disabled meanwhile.
const TIME_LIMIT_MS = 30 * 1000;

async function ask(query, variables, signal) {
  const signals = [AbortSignal.timeout(TIME_LIMIT_MS)];
  if (signal) signals.push(signal);
  const response = await fetch('/graphql', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ query, variables }),
    signal: AbortSignal.any(signals),
  }).catch(() => null);
  const answer = await response?.json().catch(() => null);
  signal?.throwIfAborted();

  // A proxy may answer in the gateway's place, with anything.
  if (response?.ok && answer?.data && !answer.errors) return answer.data;
  const error = answer?.errors?.[0]?.extensions?.exception ?? {};
  throw new Failure(inWords(response?.status, error, variables.member), error.errcode);
}

const PAGE_SIZE = 12;

const LIST = `query ($first: Int, $after: Cursor, $last: Int, $before: Cursor, $filter: MemberFilter) {
  allMembers(first: $first, after: $after, last: $last, before: $before, filter: $filter, orderBy: PRIMARY_KEY_ASC) {
    nodes { id name city born }
    pageInfo { hasPreviousPage hasNextPage startCursor endCursor }
  }
}`;

// A position names a page by the row next to it, so members that are added meanwhile never fall between two pages.
export const FIRST_PAGE = { backward: false, cursor: null };

// `from` and `to` are beginnings of cards, and may be empty.  The range ends with the last card that begins with `to`.
function rangeFilter({ from, to }) {
  if (!from && !to) return undefined;
  const id = {};
  if (from) id.greaterThanOrEqualTo = from;
  if (to) id.lessThanOrEqualTo = to + 'zzz-9999'.slice(to.length);
  return { id };
}

// Returns the members of a page, and the positions of the previous and the next page, or null where there is none.
export async function readPage(range, { backward, cursor }, signal) {
  const slice = backward ? { last: PAGE_SIZE, before: cursor } : { first: PAGE_SIZE, after: cursor };
  const { allMembers } = await ask(LIST, { ...slice, filter: rangeFilter(range) }, signal);
  const { hasPreviousPage, hasNextPage, startCursor, endCursor } = allMembers.pageInfo;

  // The gateway looks only in the direction of the read.  In the other one lies the page that gave the cursor.
  const cameFromPage = cursor !== null;
  const hasPrevious = backward ? hasPreviousPage : cameFromPage;
  const hasNext = backward ? cameFromPage : hasNextPage;
  return {
    members: allMembers.nodes,
    previous: hasPrevious ? { backward: true, cursor: startCursor } : null,
    next: hasNext ? { backward: false, cursor: endCursor } : null,
  };
}

const MEMBER = `query ($id: String!) {
  memberById(id: $id) {
    id name city born email
    history(orderBy: AT_DESC) { nodes { at name city born email } }
    loans(orderBy: AT_DESC) { nodes { at title author } }
  }
}`;

export async function readMember(id, signal) {
  return (await ask(MEMBER, { id }, signal)).memberById;
}

const ADD = `mutation ($member: MemberInput!) {
  createMember(input: { member: $member }) { member { id } }
}`;

// Succeeds if the same member is there already: after a lost response, the user or the browser sends it again.
export async function addMember(member) {
  try {
    await ask(ADD, { member });
  } catch (failure) {
    if (failure.code !== TAKEN) throw failure;
    const stored = await readMember(member.id);
    if (Object.keys(member).some((field) => stored?.[field] !== member[field])) throw failure;
  }
}
