import { terminalLogLine, terminalText } from './terminal-text';

it('shows control characters, and those that change the direction of text', () => {
  expect(terminalText('\u001b[2J\r\n\0\u009b31m\u202e')).toBe('\\x1b[2J\\x0d\\x0a\\x00\\x9b31m\\u202e');
});

it('keeps all other text', () => {
  const text = `<b>\t漢字 😀 \uFFFD${'é'.repeat(2 ** 19)}`;
  expect(terminalText(text)).toBe(text);
});

it("keeps a log's colours and progress bars, and no sequence that reaches beyond the line", () => {
  const coloured = '\x1b[1;31mfailed\x1b[0m\r\x1b[K50 %';
  expect(terminalLogLine(`${coloured}\x1b]0;title\x07\x1b[2J`)).toBe(`${coloured}\\x1b]0;title\\x07\\x1b[2J`);
});
