// Compares both data planes of the ingress with nginx as a reverse proxy, in front of the same backend: another nginx with a short response.
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from './free-ports.mjs';

const loopback = '127.0.0.1';
const CLIENTS = 64;
const ROUNDS = 5;
const SECONDS = 3;
/** Of nginx's requests per second. */
const SPEED_GOAL = 0.4;
const ADDED_GOAL_MS = 0.5;

/** Starts a data plane of `dist` in this process, and prints nothing. Used with `--serve`. */
async function serve(port, backend, choice) {
  const require = createRequire(import.meta.url);
  const { createDataPlane } = require('../../dist/apps/ingress/src/controller/create-data-plane.js');
  const { systemClock } = require('../../dist/libs/machinery/index.js');
  const { Registry, silentLogger } = require('../../dist/libs/telemetry/index.js');
  const plane = await createDataPlane(
    choice,
    { host: loopback, ports: new Map([[80, port]]), drainMs: 0 },
    { clock: systemClock, logger: silentLogger(), metrics: new Registry() },
  );
  const limits = { bodyBytes: 1 << 20, connectMs: 5_000, sendMs: 60_000, readMs: 60_000 };
  const route = {
    owner: 'default/web',
    path: { type: 'prefix', value: '/' },
    limits,
    backends: [{ name: 'web', weight: 1 }],
  };
  await plane.apply({
    listeners: [{ port: 80, hosts: [{ name: '*', routes: [route] }] }],
    backends: { web: { protocol: 'http', endpoints: [{ address: loopback, port: backend }] } },
  });
}

function nginxConfig(directory, backend, proxy) {
  const keep = 'keepalive_requests 1000000000; access_log off;';
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path ${directory}/${name};`)
    .join(' ');
  return `daemon off; worker_processes 1; pid ${directory}/pid; error_log ${directory}/error.log;
events { worker_connections 1024; }
http { ${temporary} ${keep}
  ${
    proxy === undefined
      ? `server { listen ${loopback}:${backend}; location / { return 200 "hello world\\n"; } }`
      : `upstream web { server ${loopback}:${backend}; keepalive 64; keepalive_requests 1000000000; }
  server { listen ${loopback}:${proxy}; location / {
    proxy_pass http://web; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
    proxy_set_header X-Request-ID $request_id; proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Forwarded-For $remote_addr;
    proxy_set_header X-Forwarded-Host $http_host; proxy_set_header X-Forwarded-Port $server_port; proxy_set_header X-Forwarded-Proto $scheme;
    proxy_set_header X-Forwarded-Scheme $scheme; proxy_set_header X-Scheme $scheme;
  } }`
  }
}`;
}

/** @returns requests per second and the median latency in milliseconds */
function load(port, clients) {
  const { stdout } = spawnSync(
    'wrk',
    ['-t1', `-c${clients}`, `-d${SECONDS}`, '--latency', `http://${loopback}:${port}/`],
    {
      encoding: 'utf8',
    },
  );
  const [, value, unit] = /50% +([\d.]+)(us|ms|s)/.exec(stdout) ?? [];
  if (/Non-2xx/.test(stdout)) throw new Error(stdout);
  return {
    perSecond: Number(/Requests\/sec: +([\d.]+)/.exec(stdout)?.[1]),
    medianMs: Number(value) * { us: 0.001, ms: 1, s: 1000 }[unit],
  };
}

const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

/** CPU time of a process and its children in seconds, from /proc. */
function cpuSeconds(pids) {
  return pids.reduce((sum, pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
    return sum + (Number(fields[11]) + Number(fields[12])) / 100;
  }, 0);
}

function family(pid) {
  const { stdout } = spawnSync('ps', ['-o', 'pid=', '--ppid', String(pid)], { encoding: 'utf8' });
  return [pid, ...stdout.split('\n').map(Number).filter(Boolean).flatMap(family)];
}

async function compare() {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-ingress-bench-'));
  const [backend, nginx, own, fronted] = await freePorts(4);
  const config = (name, ...ports) => {
    const file = join(directory, name);
    writeFileSync(file, nginxConfig(directory, ...ports).replace('/pid;', `/${name}.pid;`));
    return ['-c', file];
  };
  const children = [
    spawn('nginx', config('backend', backend), { stdio: 'inherit' }),
    spawn('nginx', config('proxy', backend, nginx), { stdio: 'inherit' }),
    ...Object.entries({ builtin: own, nginx: fronted }).map(([choice, port]) =>
      spawn(process.execPath, [process.argv[1], '--serve', String(port), String(backend), choice], {
        stdio: 'inherit',
      }),
    ),
  ];
  try {
    await sleep(1500);
    const [, proxy, plane, behindNginx] = children;
    const targets = {
      direct: [backend],
      nginx: [nginx, proxy],
      ingress: [own, plane],
      'ingress with nginx': [fronted, behindNginx],
    };
    const results = Object.fromEntries(Object.keys(targets).map((name) => [name, []]));
    for (const port of [own, fronted]) load(port, CLIENTS);
    for (let round = 0; round < ROUNDS; round++) {
      for (const [name, [port, child]] of Object.entries(targets)) {
        const pids = child === undefined ? [] : family(child.pid);
        const before = cpuSeconds(pids);
        const many = load(port, CLIENTS);
        const cpu = ((cpuSeconds(pids) - before) * 1e6) / (many.perSecond * SECONDS);
        results[name].push({ ...many, cpu, alone: load(port, 1).medianMs });
      }
    }
    const figure = (name, key) => median(results[name].map((one) => one[key]));
    process.stdout.write(`${''.padEnd(18)} requests/s  median, 1 client  CPU for each request\n`);
    for (const name of Object.keys(results)) {
      const cpu = name === 'direct' ? '' : `${figure(name, 'cpu').toFixed(0)} µs`;
      process.stdout.write(
        `${name.padEnd(18)} ${figure(name, 'perSecond').toFixed(0).padStart(10)}  ${figure(name, 'alone').toFixed(3).padStart(13)} ms  ${cpu.padStart(20)}\n`,
      );
    }
    const ratio = median(results.ingress.map(({ perSecond }, round) => perSecond / results.nginx[round].perSecond));
    const added = figure('ingress', 'alone') - figure('direct', 'alone');
    process.stdout.write(`requests per second: ${ratio.toFixed(2)} of nginx (goal ${SPEED_GOAL})\n`);
    process.stdout.write(`added at the median: ${added.toFixed(3)} ms (goal ${ADDED_GOAL_MS})\n`);
  } finally {
    for (const child of children) child.kill();
    await Promise.all(
      children.map(
        (child) => new Promise((resolve) => (child.exitCode === null ? child.once('exit', resolve) : resolve())),
      ),
    );
    rmSync(directory, { recursive: true });
  }
}

if (process.argv[2] === '--serve') await serve(Number(process.argv[3]), Number(process.argv[4]), process.argv[5]);
else if (['nginx', 'wrk'].some((program) => spawnSync('which', [program]).status !== 0)) {
  process.stdout.write('SKIPPED: needs nginx and wrk\n');
} else await compare();
