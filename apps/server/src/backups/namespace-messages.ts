import { getOrCreate, terminalText } from '#machinery';

const MAX_MESSAGES = 5;
const MAX_LENGTH = 600;

/** Collects messages whose number and text the users of a namespace control. They reach the store and the administrator's terminal. */
export class NamespaceMessages {
  private readonly byNamespace = new Map<string, string[]>();

  add(namespace: string, message: string): void {
    const messages = getOrCreate(this.byNamespace, namespace, () => []);
    if (messages.length < MAX_MESSAGES) messages.push(terminalText(message).slice(0, MAX_LENGTH));
    else messages[MAX_MESSAGES] = 'further messages are left out';
  }

  lines(): string[] {
    return [...this.byNamespace].flatMap(([namespace, messages]) =>
      messages.map((message) => (namespace === '' ? message : `namespace ${namespace}: ${message}`)),
    );
  }
}
