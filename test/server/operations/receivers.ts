import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab } from '../servers-lab';

export const URL_SECRET = 'T0secretpath';

const webhook = `http.createServer(async (request, response) => {
  const body = await require("node:stream/consumers").text(request);
  fs.appendFileSync(process.argv[1], (body ? JSON.parse(body).text : "heartbeat") + "\\n");
  response.end();
}).listen(8080, () => console.log("listening"))`;

/** A webhook, a heartbeat monitor and Alertmanager on one host of a lab. */
export class Receivers {
  readonly webhookFile: string;
  readonly alertmanagerFile: string;
  private readonly received: string;

  constructor(
    private readonly lab: ServersLab,
    private readonly host: string,
  ) {
    this.webhookFile = this.write('webhook-url', `http://${ServersLab.ipOf(host)}:8080/${URL_SECRET}\n`);
    this.alertmanagerFile = this.write('alertmanager-url', `http://${ServersLab.ipOf(host)}:9093/api/v2/alerts`);
    this.received = this.write('received', '');
  }

  /** Flags of `nestor server init` for a cluster that sends alerts and heartbeats to the webhook. */
  initFlags(alertIntervalSeconds: number): string {
    const settings = { alertUrlFile: this.webhookFile, heartbeatUrlFile: this.webhookFile, alertIntervalSeconds };
    return `--runtime fake --config ${this.write('cluster.yaml', JSON.stringify(settings))}`;
  }

  async startWebhook(): Promise<HostCommand> {
    const command = this.lab.start(this.host, `exec node -e '${webhook}' ${this.received}`);
    await command.printed(/listening/);
    return command;
  }

  startAlertmanager(): void {
    const config = this.write('alertmanager.yaml', 'route: {receiver: nobody}\nreceivers: [{name: nobody}]');
    const flags = `--config.file ${config} --storage.path /var/lib/alerts --cluster.listen-address=`;
    this.lab.start(this.host, `exec prometheus-alertmanager ${flags}`);
  }

  /** The label `problem` of the alerts that fire in Alertmanager. */
  async firing(): Promise<string[]> {
    const text = await this.lab.sh(this.host, `curl -sSf "$(cat ${this.alertmanagerFile})"`);
    return (JSON.parse(text) as { labels: { problem: string } }[]).map(({ labels }) => labels.problem);
  }

  /** The matching lines of all messages that the webhook has received. */
  lines(pattern: RegExp): string[] {
    return readFileSync(this.received, 'utf8')
      .split('\n')
      .filter((line) => pattern.test(line));
  }

  /** Waits for a line, and then until another check has had the chance to repeat it. */
  async expectOnce(pattern: RegExp): Promise<void> {
    await eventually(() => expect(this.lines(/./)).toContainEqual(expect.stringMatching(pattern)), 120_000);
    const checks = this.lines(/^heartbeat/).length;
    await eventually(() => expect(this.lines(/^heartbeat/).length).toBeGreaterThan(checks + 1), 120_000);
    expect(this.lines(pattern)).toHaveLength(1);
  }

  private write(name: string, content: string): string {
    const file = join(this.lab.directory, name);
    writeFileSync(file, content);
    return file;
  }
}
