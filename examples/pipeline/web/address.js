// address.js - the page's address and its entries in the browser's history.
//
// A view is all that Back, Forward or a reload must bring back.  Its range and its member are in the address, so a
// link has them, too.  The position of the list, and whether the form is open, are only in the history.
import { FIRST_PAGE } from './api.js';

export function currentView() {
  const parameters = new URLSearchParams(location.search);
  return {
    range: { from: parameters.get('from') ?? '', to: parameters.get('to') ?? '' },
    position: history.state?.position ?? FIRST_PAGE,
    member: parameters.get('member') || null,
    isAdding: history.state?.isAdding ?? false,
  };
}

export function isSame(left, right) {
  return JSON.stringify(left) === JSON.stringify(right);
}

// Records a change of the view as a step that Back undoes, or with `replace` in place of the last step.
export function remember(changes, { replace = false } = {}) {
  const view = { ...currentView(), ...changes };
  if (isSame(view, currentView())) return;

  const url = new URL(location.pathname, location.origin);
  for (const [name, value] of Object.entries({ ...view.range, member: view.member })) {
    if (value) url.searchParams.set(name, value);
  }
  const state = { position: view.position, isAdding: view.isAdding };
  if (replace) {
    history.replaceState(state, '', url);
  } else {
    history.pushState(state, '', url);
  }
}
