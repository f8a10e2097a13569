// Counts visits in Redis and PostgreSQL. It speaks their protocols itself, because the image has no packages.
const { readFileSync, writeFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { connect } = require('node:net');

/** Sends a request, and resolves with the first group of `pattern` in the response. */
async function ask(host, port, request, pattern) {
  const socket = connect(port, host);
  socket.write(request);
  let response = '';
  for await (const chunk of socket) if (pattern.test((response += chunk))) return Number(pattern.exec(response)[1]);
  throw new Error(`${host}: ${response}`);
}

function message(type, body) {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length + 4);
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)]);
}

async function visit() {
  const sql = "insert into visits values (now()); select 'rows=' || count(*) || ';' from visits\0";
  const query = Buffer.concat([message('', '\0\x03\0\0user\0postgres\0\0'), message('Q', sql), message('X', '')]);
  return {
    rows: await ask('Shop_DB', 5432, query, /rows=(\d+);[^]*Z/),
    cached: await ask('cache.internal', 6379, 'INCR visits\r\n', /:(\d+)\r/),
    greeting: process.env.GREETING,
    key: readFileSync('/run/secrets/key', 'utf8'),
    links: Object.keys(process.env).filter((name) => /^(?!KUBERNETES).*_PORT/.test(name)),
  };
}

createServer(async (_, response) => {
  response.end(JSON.stringify(await visit().catch(String)));
}).listen(3000, () => {
  writeFileSync('/tmp/listening', '');
  console.log('listening');
});
