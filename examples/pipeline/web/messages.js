// messages.js - the notice and the error at the bottom of the window.
//
// They lie over the page, so nothing moves under the pointer when they come or go.  The page keeps room for them at
// its end and around the focus, so that all that they cover can be scrolled into view.

const messages = document.getElementById('messages');
let room = 0;       // px

function covers(element) {
  const box = element.getBoundingClientRect();
  const cover = messages.getBoundingClientRect();
  const sharesRows = box.bottom > cover.top && box.top < cover.bottom;
  const sharesColumns = box.right > cover.left && box.left < cover.right;
  return sharesRows && sharesColumns;
}

// The room never shrinks, since a page that is scrolled to its end would then move.
function makeRoom() {
  room = Math.max(room, messages.offsetHeight);
  document.documentElement.style.setProperty('--message-room', `${room}px`);
}

// `id` is 'notice' or 'error'.
export function tell(id, text) {
  const message = document.getElementById(id);
  message.textContent = text;
  message.hidden = false;
  makeRoom();

  const focused = document.activeElement;
  if (focused !== document.body && covers(focused)) focused.scrollIntoView({ block: 'nearest' });
}

export function clearMessages() {
  for (const message of messages.children) message.hidden = true;
}

window.addEventListener('resize', makeRoom);
