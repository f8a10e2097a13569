/** Hides the credentials in URLs and connection strings. */
export function withoutPasswords(text: string): string {
  return text.replace(/(?<=:\/\/)[^\s"]*@/g, '***@').replace(/(?<=password=)[^&\s"]+/gi, '***');
}
