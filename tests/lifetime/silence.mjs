// Makes ports neither accept nor refuse connections, like those behind a firewall. Linux drops a SYN while the listener's backlog is full.
//
//     node silence.mjs ADDRESS PORT...
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const [host, ...ports] = process.argv.slice(2);
await Promise.all(ports.map(port => once(createServer().listen({ host, port, backlog: 1 }), 'listening')));

// Two connections fill a backlog of one. They are made in the next tick, and the event loop never gets to accept them.
for (const port of [...ports, ...ports])
  connect({ host, port });
process.nextTick(() => {
  console.log('silent');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});
