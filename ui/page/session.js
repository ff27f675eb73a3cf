// Who the server takes this tab for: the owner of its token, or the person who has logged in.
import { located } from './links.js';

const store = 'gstorm-token';
const tabs = new BroadcastChannel('gstorm-logout');
tabs.onmessage = () => location.reload(); // the streams of this tab would go on with the session

export const storedToken = () => sessionStorage.getItem(store) ?? '';
export const storeToken = (token) => sessionStorage.setItem(store, token);

// session gives {name, rights, verbs, expires, login}, with the verbs on a topology; {} if the server does not say.
export async function session(topology) {
  const token = storedToken();
  try {
    const query = topology ? `?${new URLSearchParams({ topology })}` : '';
    const response = await fetch(located(`/v1/session${query}`), { cache: 'no-store', headers: token ? { Authorization: `Bearer ${token}` } : {} });
    return response.ok ? await response.json() : {};
  } catch {
    return {};
  }
}

// logIn leaves the page for the provider, which returns to the same view.
export function logIn() {
  sessionStorage.removeItem(store); // it would count instead of the session
  location.assign(located(`/login?${new URLSearchParams({ next: location.hash })}`));
}

// logOut forgets the token, and ends the session if there is one.
export async function logOut(who) {
  if (who.expires) {
    const response = await fetch(located('/logout'), { method: 'POST', headers: { 'Gstorm-Request': '1' } });
    if (!response.ok) throw new Error(`the server answers ${response.status}`);
    tabs.postMessage(null);
  }
  sessionStorage.removeItem(store);
  location.reload();
}
