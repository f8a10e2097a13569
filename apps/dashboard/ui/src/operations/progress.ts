import type { Progress } from '#servers-api';

/** The messages of an action's response, one for each line. A last line that was cut off is dropped. */
export async function* readProgress(response: Response): AsyncGenerator<Progress> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (reader) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line) yield JSON.parse(line) as Progress;
  }
}
