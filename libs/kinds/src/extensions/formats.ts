import { isIPv6 } from 'node:net';
import { isDns1123Label, isDns1123Subdomain } from '#machinery';
import { isAddress, isCidr } from '../validation/addresses';
import { type Schema } from './schema';

type Check = (text: string) => boolean;

const matches =
  (pattern: RegExp): Check =>
  (text) =>
    pattern.test(text);

const uuid = (version: string, variant = '[\\da-f]'): Check =>
  matches(new RegExp(`^[\\da-f]{8}-?[\\da-f]{4}-?${version}[\\da-f]{3}-?${variant}[\\da-f]{3}-?[\\da-f]{12}$`, 'i'));

const mailWord = '[^\\s@<>"(),:;[\\]\\\\]+';
const mailbox = `(?:${mailWord}|"[^"]*")@${mailWord}`;
const colorChannel = '\\s*(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)\\s*';

/** The formats of strings, by their names without dashes. */
const stringFormats: ReadonlyMap<string, Check> = new Map(
  Object.entries<Check>({
    bsonobjectid: matches(/^[\da-f]{24}$/i),
    byte: (text) => text.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(text),
    cidr: isCidr,
    creditcard: isCreditCard,
    date: isDate,
    datetime: isDateTime,
    duration: isDuration,
    email: matches(new RegExp(`^(?:\\s*${mailbox}|[^<>@]*<${mailbox}>)\\s*$`)),
    hexcolor: matches(/^#?(?:[\da-f]{3}|[\da-f]{6})$/i),
    hostname: isHostName,
    ipv4: (text) => text.includes('.') && isAddress(text),
    ipv6: (text) => isIPv6(text) && !text.includes('%'),
    isbn: (text) => isIsbn10(text) || isIsbn13(text),
    isbn10: isIsbn10,
    isbn13: isIsbn13,
    k8slongname: (text) => isDns1123Subdomain(text).length === 0,
    k8sshortname: (text) => isDns1123Label(text).length === 0,
    mac: isMac,
    password: () => true,
    rgbcolor: matches(new RegExp(`^rgb\\(${colorChannel},${colorChannel},${colorChannel}\\)$`)),
    ssn: matches(/^\d{3}[- ]\d\d[- ]\d{4}$/),
    uri: (text) => URL.canParse(text) || /^\/\S*$/.test(text),
    uuid: uuid('[\\da-f]'),
    uuid3: uuid('3'),
    uuid4: uuid('4', '[89ab]'),
    uuid5: uuid('5', '[89ab]'),
  }),
);

/** Whether a string has a format. True for unknown formats. */
export function hasFormat(text: string, format: string): boolean {
  return format === '' || (stringFormats.get(format.replaceAll('-', ''))?.(text) ?? true);
}

/** Whether the format of a schema, if it has one, is known for its type. */
export function isKnownFormat({ type = '', format = '' }: Schema): boolean {
  if (format === '') return true;
  if (type === 'integer') return format === 'int32' || format === 'int64';
  if (type === 'number') return format === 'float' || format === 'double';
  return (type === '' || type === 'string') && stringFormats.has(format.replaceAll('-', ''));
}

function isDate(text: string): boolean {
  // `Date` accepts February 30, as a day in March.
  return /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text) === true;
}

function isDateTime(text: string): boolean {
  const time = /^t(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:.\d+)?(?:z|[+-]\d\d:\d\d)$/i;
  return isDate(text.slice(0, 10)) && time.test(text.slice(10));
}

/** Go's durations (`1h30m`), and any text with a number before a unit (`3 days`, `P1D`). */
function isDuration(text: string): boolean {
  const withUnit = /\d\s*(?:(?:ns|us|µs|ms|s|m|h|hr|d|w|wk)(?![a-zµ])|nano|micro|milli|sec|min|hour|day|week)/i;
  return /^[+-]?0$/.test(text) || withUnit.test(text);
}

/** Upstream allows a dash in a name without dots only as the second character, and wants letters in the last label. */
function isHostName(text: string): boolean {
  if (Buffer.byteLength(text) > 255) return false;
  const labels = text.split('.');
  if (labels.some((label) => Buffer.byteLength(label) > 63)) return false;
  if (labels.length === 1) return /^[\d\p{S}\p{L}]-?[\d\p{S}\p{L}]*$/u.test(text);
  const isLabel = matches(/^(?!-)[-\d\p{S}\p{L}]+(?<!-)$/u);
  return labels.every(isLabel) && /\.\p{L}{2,}$/u.test(text);
}

/** 6, 8 or 20 bytes. */
function isMac(text: string): boolean {
  const isGrouped = /^[\da-f]{2}([:-])[\da-f]{2}(?:\1[\da-f]{2}){4,18}$|^[\da-f]{4}(?:\.[\da-f]{4}){2,9}$/i.test(text);
  return isGrouped && [12, 16, 40].includes(text.replace(/[.:-]/g, '').length);
}

function weightedSum(digits: string, weigh: (digit: number, index: number) => number): number {
  return [...digits].reduce((sum, digit, index) => sum + weigh(digit === 'X' ? 10 : Number(digit), index), 0);
}

function isIsbn10(text: string): boolean {
  const digits = text.replace(/[\s-]/g, '');
  return /^\d{9}[\dX]$/.test(digits) && weightedSum(digits, (digit, index) => digit * (index + 1)) % 11 === 0;
}

function isIsbn13(text: string): boolean {
  const digits = text.replace(/[\s-]/g, '');
  return /^\d{13}$/.test(digits) && weightedSum(digits, (digit, index) => digit * (index % 2 === 0 ? 1 : 3)) % 10 === 0;
}

/** The prefixes and lengths of Visa, Mastercard, Discover, American Express, Diners Club and JCB. */
const cardNumber =
  /^(?:4\d{12}|4\d{15}|5[1-5]\d{14}|6011\d{12}|65\d{14}|3[47]\d{13}|30[0-5]\d{11}|3[68]\d{12}|(?:2131|1800|35\d{3})\d{11})$/;

function isCreditCard(text: string): boolean {
  const digits = text.replace(/\D/g, '');
  const luhn = (digit: number, index: number): number =>
    (digits.length - index) % 2 === 1 ? digit : digit * 2 - (digit > 4 ? 9 : 0);
  return cardNumber.test(digits) && weightedSum(digits, luhn) % 10 === 0;
}
