import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request as requestHttp } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { binary as defaultBinary } from './paths.ts';
import { reportFault, spawnWatched, throwPendingFaults } from './process.ts';
import { until } from './wait.ts';

async function requestText(url: string, options: RequestOptions, body?: unknown): Promise<string> {
  const request = url.startsWith('https:') ? requestHttps : requestHttp;
  const headers = { 'content-type': 'application/json', ...options.headers };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { rejectUnauthorized: false, ...options, headers }, resolve).on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
  });
  const text = await readText(response);
  if (response.statusCode! >= 300) throw new Error(`${options.method ?? 'GET'} ${url}: ${response.statusCode} ${text}`);
  return text;
}

/** Sends a request to a server of the lab. It rejects with the status and the body of a refusal. */
export async function requestJson<Reply>(url: string, options: RequestOptions, body?: unknown): Promise<Reply> {
  return JSON.parse(await requestText(url, options, body) || 'null') as Reply;
}

export interface ServerOptions {
  readonly url?: string;
  readonly binary?: string;
}

/** The appliance, with a data directory that outlives a kill. */
export class Server {
  readonly data: string = mkdtempSync(join(tmpdir(), 'sotto-e2e-'));
  /** The path of the configuration file. */
  readonly config: string = join(this.data, 'sotto.toml');
  url: string;
  binary: string;

  // Set by `start`.
  child!: ChildProcess;
  /** Resolves with the exit status. */
  gone!: Promise<number | null>;
  log = '';
  /** The URL of the admin API. */
  admin = '';
  token = '';

  constructor(config = '', { url = 'https://localhost:8443', binary = defaultBinary }: ServerOptions = {}) {
    writeFileSync(this.config, config);
    this.url = url;
    this.binary = binary;
  }

  async start(): Promise<void> {
    const child = spawnWatched(this.binary, ['serve', '--config', this.config, '--data', this.data], { stdio: 'ignore' });
    this.child = child;
    this.log = '';
    child.stderr?.on('data', (data: Buffer) => { this.log += data.toString(); });
    let failure = '';
    let isServing = false;
    this.gone = new Promise((resolve) => {
      child.once('error', (error) => {
        failure = `${error.message}: is it built (make build)?`;
        resolve(null);
      });
      child.once('exit', (status, signal) => {
        failure = `the server ended with ${status ?? signal}`;
        const isExpected = child.killed && (status === 0 || signal === 'SIGKILL');
        const { log } = this;
        if (isServing && !isExpected) reportFault(() => `${failure}:\n${log.slice(-4000)}`);
        resolve(status);
      });
    });
    await until('the server serves', () => failure || this.log.includes('msg=serving'));
    assert.ok(!failure, `${failure}: ${this.log}`);
    isServing = true;
    this.admin = (JSON.parse(readFileSync(join(this.data, 'node.json'), 'utf8')) as { admin: string }).admin;
    this.token = readFileSync(join(this.data, 'admin/token'), 'utf8').trim();
  }

  /** Ends the server as a crash would. */
  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.gone;
  }

  /** Stops the server gracefully, and starts it again on the same data. */
  async restart(): Promise<void> {
    this.child.kill('SIGTERM');
    await this.gone;
    await this.start();
  }

  /** Stops the server and deletes its data. It fails if the server has crashed or does not exit with status 0. */
  async stop(): Promise<void> {
    this.child?.kill('SIGTERM');
    await this.gone;
    rmSync(this.data, { recursive: true });
    throwPendingFaults();
  }

  /** Runs a command of the binary on this installation, and returns its standard output. */
  async run(...args: string[]): Promise<string> {
    return (await promisify(execFile)(this.binary, [...args, '--config', this.config, '--data', this.data])).stdout;
  }

  /** Runs `sotto ctl`, and returns its standard output. A rejection has `stderr` and `code`. */
  async ctl(...args: string[]): Promise<string> {
    return (await promisify(execFile)(this.binary, ['ctl', '--config', this.config, '--data', this.data, ...args])).stdout;
  }

  async ctlJson<Reply>(...args: string[]): Promise<Reply> {
    return JSON.parse(await this.ctl('--json', ...args) || 'null') as Reply;
  }

  /** Calls the admin API with the node's token. */
  call<Reply>(method: string, path: string, body?: unknown): Promise<Reply> {
    return requestJson(this.admin + path, { method, headers: { authorization: `Bearer ${this.token}` } }, body);
  }

  get<Reply>(path: string): Promise<Reply> {
    return this.call('GET', path);
  }

  text(path: string): Promise<string> {
    return requestText(this.admin + path, { headers: { authorization: `Bearer ${this.token}` } });
  }

  async metric(name: string): Promise<number> {
    const line = (await this.text('/metrics')).split('\n').find((one) => one.startsWith(`${name} `));
    assert.ok(line, `there is no metric ${name}`);
    return Number(line.split(' ')[1]);
  }

  /** Returns the participants of a room by their names. */
  async people<Participant extends { name: string }>(room: string): Promise<Record<string, Participant>> {
    const { participants } = await this.get<{ participants: Participant[] }>(`/admin/v1/conferences/${room}/participants`);
    return Object.fromEntries(participants.map((one) => [one.name, one]));
  }
}
