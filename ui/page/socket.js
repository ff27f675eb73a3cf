// Answers that go on, such as live documents and logs, come over one WebSocket: browsers have only six HTTP connections to a server for all windows
// together. Package ui/socket of the server says how.
import { located } from './links.js';

let connection = null; // a promise of the WebSocket
let plain = false; // something between the page and the server does not let it through
let last = 0; // id
const streams = new Map(); // by id

function connect() {
  connection ??= new Promise((resolve, reject) => {
    const socket = new WebSocket(located('/v1/socket').replace('http', 'ws'));
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => resolve(socket);
    socket.onclose = () => {
      connection = null;
      const error = new TypeError('the connection is lost');
      for (const s of streams.values()) s.fail(error);
      streams.clear();
      reject(error);
    };
    socket.onmessage = ({ data }) => {
      if (typeof data !== 'string') {
        streams.get(new DataView(data).getUint32(0))?.take(new Uint8Array(data, 4));
        return;
      }
      const { id, status, end } = JSON.parse(data);
      if (status) streams.get(id)?.begin(status);
      if (!end) return;
      streams.get(id)?.end();
      streams.delete(id);
    };
  });
  return connection;
}

// stream asks for a document as fetch does, and gives a Response.
export async function stream(path, token, signal) {
  const headers = { Accept: 'text/event-stream', ...(token && { Authorization: `Bearer ${token}` }) };
  if (plain) return fetch(located(path), { signal, headers, cache: 'no-store' });
  let socket;
  try {
    socket = await connect();
  } catch {
    const response = await fetch(located(path), { signal, headers, cache: 'no-store' });
    plain = true; // the server answers otherwise
    return response;
  }
  signal.throwIfAborted();
  const id = ++last;
  return new Promise((resolve, reject) => {
    let body;
    const stop = () => {
      if (!streams.delete(id)) return;
      if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ id, stop: true }));
    };
    const over = () => signal.removeEventListener('abort', abort);
    const fail = (error) => {
      over();
      reject(error);
      body?.error(error);
    };
    const abort = () => {
      stop();
      fail(signal.reason);
    };
    streams.set(id, {
      begin: (status) => resolve(new Response(new ReadableStream({ start: (controller) => { body = controller; }, cancel: () => { over(); stop(); } }), { status })),
      take: (bytes) => body.enqueue(bytes),
      end: () => { over(); body.close(); },
      fail,
    });
    signal.addEventListener('abort', abort);
    socket.send(JSON.stringify({ id, get: path, token }));
  });
}
