import { Notice } from '../../components';
import { defineMessages, useMessages } from '../../i18n';

export const unencodedMessages = defineMessages({
  en: {
    refusal: 'This is not the base64 of a text. Put a plain value under stringData instead.',
    question: 'Are these values binary data in base64, such as a keystore?',
    accept: 'They are binary data',
  },
  zh: {
    refusal: '这不是文本的 base64 编码。明文值请写在 stringData 下。',
    question: '这些值是 base64 编码的二进制数据（例如密钥库）吗？',
    accept: '它们是二进制数据',
  },
});

/** Lets the user go on with the values that `findUnencodedValues` has found. */
export function UnencodedNotice({ onAccept }: { onAccept: () => void }) {
  const t = useMessages(unencodedMessages);
  return <Notice kind="info" title={t.question} action={{ label: t.accept, run: onAccept }} />;
}
