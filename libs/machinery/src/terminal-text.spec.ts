import { terminalText } from './terminal-text';

it('shows control characters, and those that change the direction of text', () => {
  expect(terminalText('\u001b[2J\r\n\0\u009b31m\u202e')).toBe('\\x1b[2J\\x0d\\x0a\\x00\\x9b31m\\u202e');
});

it('keeps all other text', () => {
  const text = `<b>\t漢字 😀 \uFFFD${'é'.repeat(2 ** 19)}`;
  expect(terminalText(text)).toBe(text);
});
