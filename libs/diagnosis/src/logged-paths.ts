// Finds the files that a line of a log is about. A slash alone proves little: URLs, dates and stack traces have slashes, too.

/** Parts of a line that look like a path, but are not the file that the program has failed to use. */
const otherMentions = [
  // A URL, an HTTP request, and a request in a structured log.
  /\b(?!file:)[a-z][a-z0-9+]*:\/\/\S*/gi,
  /\b(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) \/\S*/g,
  /\b(url|uri|route)"?[=:] ?"?\/\S*/gi,
  // The code that has failed.
  /[\w@./-]+\.[a-z]+:\d+/g,
  /\b(in \S+ on line|at \S+ line|File "[^"]+", line) \d+|\b(imported|required) from \S+/g,
  // Shells and interpreters begin the line with their own path.
  /^\S+: (line )?\d+: |^\S*\/(\w*sh|python[\d.]*|env|cat): /g,
];

const pathCharacters = String.raw`[\w@+~./-]`;
/** It begins with `/`, `./` or `../`. */
const explicitPath = new RegExp(String.raw`(?<![\w@+~./)\]}*<-])\.{0,2}/${pathCharacters}+`, 'g');
const failure = '(?:no such file or directory|permission denied|read-only file system|is a directory)';
/** Where common runtimes put the file in their messages. Only there can `config/app.yaml` be told from other words. */
const fileInMessage = [
  // Node.js, Python and Ruby
  String.raw`${failure}(?:, \w+ '|: '| @ \w+ - | - )(${pathCharacters}+)`,
  // Go, Java, PHP, nginx and the tools of a shell
  String.raw`(${pathCharacters}+)['"’)]?(?:: | \(| failed \(\d+: |: failed to open stream: )${failure}`,
  String.raw`(?:can't open(?: file)?|cannot find module|could not find file|access jarfile|NoSuchFileException:) ['"]?(${pathCharacters}+)`,
  String.raw`file:? ['"]?(${pathCharacters}+)['"]? (?:was )?(?:not found|does not exist)`,
].map((pattern) => new RegExp(pattern, 'i'));
const pathShape = /\/.*[a-z]|\.[a-z]/i;

function removeOtherMentions(line: string): string {
  return otherMentions.reduce((rest, mention) => rest.replaceAll(mention, ' '), line).replaceAll('file://', '');
}

/** The paths in a line as they are written, the one that the failure is most likely about first. */
export function pathsInLine(line: string): string[] {
  const text = removeOtherMentions(line);
  const named = fileInMessage.flatMap((pattern) => pattern.exec(text)?.[1] ?? []);
  const explicit = text.match(explicitPath) ?? [];
  const quoted = explicit.filter((path) => text.includes(`"${path}"`) || text.includes(`'${path}'`));
  const paths = [...named, ...quoted, ...explicit.toReversed()].map((path) => path.replace(/(?<=\w)\.$/, ''));
  return [...new Set(paths)].filter((path) => pathShape.test(path));
}

/** An absolute path without `.` and `..`. Undefined for a relative path if only the image knows the working directory. */
export function resolvePath(path: string, workingDir: string | undefined): string | undefined {
  const isAbsolute = path.startsWith('/');
  if (!isAbsolute && !workingDir) return undefined;
  const segments: string[] = [];
  for (const segment of (isAbsolute ? path : `${workingDir}/${path}`).split('/')) {
    if (segment === '..') segments.pop();
    else if (segment !== '.' && segment !== '') segments.push(segment);
  }
  return `/${segments.join('/')}`;
}
