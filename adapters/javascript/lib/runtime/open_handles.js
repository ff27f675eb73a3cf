'use strict';

const { ChildProcess } = require('node:child_process');
const { Socket } = require('node:net');
const path = require('node:path');

/** @import { Worker } from 'node:worker_threads' */

/**
 * An object that keeps a Node process alive until its unref is called.
 * @typedef {ReturnType<typeof process._getActiveHandles>[number] | Worker} Handle
 */
/**
 * Undocumented members of sockets: the server that has accepted it, and the HTTP request or response that uses it.
 * @typedef {Socket & { server?: object, _httpMessage?: object }} Connection
 */

/** @type {(handle: Handle) => handle is Worker} */
const isThread = (handle) => 'threadId' in handle;
/** @type {(handle: Handle) => handle is ChildProcess} */
const isProcess = (handle) => handle instanceof ChildProcess;
/** @type {(handle: Handle) => handle is Connection} */
const isConnection = (handle) => handle instanceof Socket;

/** Returns the handles that keep this process alive, without Workers and without the pipes of child processes. */
function openHandles() {
  const all = process._getActiveHandles();
  const pipes = new Set(all.flatMap((handle) => ('stdio' in handle ? handle.stdio : [])));
  return all.filter((handle) => !('_isStdio' in handle) && !pipes.has(/** @type {any} */ (handle)) && typeof handle.unref === 'function');
}

/**
 * Reports whether a handle only waits for others and never ends by itself: a server, an idle connection of a server, a watcher.
 * @param {Handle} handle
 */
function isPassive(handle) {
  if (isConnection(handle)) return Boolean(handle.server) && !handle._httpMessage;
  return !isThread(handle) && !isProcess(handle);
}

/**
 * Returns a number that grows by 1 or more when the handle is active: bytes, or milliseconds. Returns undefined if it
 * counts as active until it ends.
 * @param {Handle} handle
 */
function progress(handle) {
  if (isThread(handle)) return handle.performance.eventLoopUtilization().active;
  if (isProcess(handle)) return handle.stdio.reduce((sum, pipe) => sum + bytes(pipe), 0);
  return isConnection(handle) && !hasRequest(handle) ? bytes(handle) : undefined;
}

/** @param {object | null | undefined} stream */
function bytes(stream) {
  return stream instanceof Socket ? stream.bytesRead + stream.bytesWritten : 0;
}

/**
 * Reports whether a socket belongs to an HTTP client with an open request. A connection of fetch keeps the process alive only then.
 * @param {Connection} socket
 */
function hasRequest(socket) {
  return (
    Boolean(socket._httpMessage) ||
    Object.getOwnPropertySymbols(socket).some(({ description }) => description === 'client')
  );
}

/**
 * Closes the input of a child process. Returns false if it has none, or if it is closed already.
 * @param {Handle} handle
 */
function endInput(handle) {
  if (!isProcess(handle)) return false;
  const { stdin, connected } = handle;
  const open = Boolean(stdin?.writable);
  if (open) stdin?.end();
  if (connected) handle.disconnect();
  return open || connected;
}

/**
 * Returns a handle's name for messages.
 * @param {Handle} handle
 */
function nameOf(handle) {
  if (isThread(handle)) return `worker thread ${handle.threadId}`;
  if (isProcess(handle)) return `child process ${path.basename(handle.spawnfile)} (${handle.pid})`;
  if (isConnection(handle)) return handle.remotePort ? `connection to ${handle.remoteAddress}:${handle.remotePort}` : 'open pipe';
  return handle.constructor.name;
}

// The beginnings of the names that process.getActiveResourcesInfo() returns, and names for messages.
const REQUESTS = [
  ['Timeout', 'timer', 'timers'],
  ['FSReq', 'file operation', 'file operations'],
  ['GetAddrInfo', 'DNS query', 'DNS queries'],
  ['WriteWrap', 'write', 'writes'],
  ['ShutdownWrap', 'write', 'writes'],
  ['TCPConnectWrap', 'connection attempt', 'connection attempts'],
];

/**
 * Returns the timers and requests that keep this process alive: for each kind, the number, and a text such as '2 timers'.
 * @param {{ timers?: boolean }} [options]
 * @returns {[count: number, name: string][]}
 */
function openRequests({ timers = true } = {}) {
  /** @type {Map<string[], number>} */
  const counts = new Map();
  for (const type of process.getActiveResourcesInfo()) {
    if (!timers && type === 'Timeout') continue;
    const kind = REQUESTS.find(([beginning]) => type.startsWith(beginning));
    if (kind) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return [...counts].map(([[, one, several], count]) => [count, `${count} ${count === 1 ? one : several}`]);
}

module.exports = { endInput, isConnection, isPassive, isProcess, nameOf, openHandles, openRequests, progress };
