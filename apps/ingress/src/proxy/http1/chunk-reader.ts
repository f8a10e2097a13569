import { HttpError } from '../http-error';

const CR = 13;
const LF = 10;
const SEMICOLON = 59;
/** Eight hexadecimal digits: 4 GiB. */
const maximumDigits = 8;
/** Of the extensions of a chunk, and of all trailers. Both are dropped. */
const maximumExtras = 16_384;

type State = 'size' | 'extension' | 'size end' | 'data' | 'data end' | 'trailer' | 'last';

/** Reads a body in chunks (RFC 9112, section 7.1). Accepts no other line ends than CR LF. */
export class ChunkReader {
  private state: State = 'size';
  private size = 0;
  private digits = 0;
  private extras = 0;
  private total = 0;
  /** Characters of the current line of trailers, or of the line end after data. */
  private column = 0;

  constructor(private readonly maximumBytes: number) {}

  read(data: Buffer, onPart: (part: Buffer) => void): number {
    for (let index = 0; index < data.length;) {
      if (this.state === 'data') {
        const end = Math.min(data.length, index + this.size);
        onPart(data.subarray(index, end));
        this.size -= end - index;
        index = end;
        if (this.size === 0) this.state = 'data end';
        continue;
      }
      if (this.next(data[index++] as number)) return index;
    }
    return -1;
  }

  /** Handles a byte that is not data. @returns whether it is the last one of the body */
  private next(byte: number): boolean {
    switch (this.state) {
      case 'size':
        this.sizeByte(byte);
        break;
      case 'extension':
        this.countExtra();
        if (byte === CR) this.state = 'size end';
        else if (byte === LF) this.fail();
        break;
      case 'size end':
        if (byte !== LF) this.fail();
        this.startChunk();
        break;
      case 'data end':
        if (byte !== (this.column === 0 ? CR : LF)) this.fail();
        this.column++;
        if (this.column < 2) break;
        this.column = 0;
        this.digits = 0;
        this.state = 'size';
        break;
      case 'trailer':
        this.countExtra();
        if (byte === LF) this.fail();
        if (byte === CR) this.state = 'last';
        else this.column++;
        break;
      default:
        if (byte !== LF) this.fail();
        if (this.column === 0) return true;
        this.column = 0;
        this.state = 'trailer';
    }
    return false;
  }

  private sizeByte(byte: number): void {
    const digit = hexadecimal(byte);
    if (digit >= 0) {
      if (++this.digits > maximumDigits) this.fail();
      this.size = this.size * 16 + digit;
    } else if (this.digits === 0) this.fail();
    else if (byte === CR) this.state = 'size end';
    else if (byte === SEMICOLON) this.state = 'extension';
    else this.fail();
  }

  private startChunk(): void {
    this.extras = 0;
    this.total += this.size;
    if (this.total > this.maximumBytes)
      throw new HttpError(413, `the body is too large; the limit is ${this.maximumBytes} bytes`);
    this.state = this.size === 0 ? 'trailer' : 'data';
  }

  private countExtra(): void {
    if (++this.extras > maximumExtras) this.fail();
  }

  private fail(): never {
    throw new HttpError(400, 'invalid chunk');
  }
}

function hexadecimal(byte: number): number {
  if (byte >= 48 && byte <= 57) return byte - 48;
  const letter = byte | 32;
  return letter >= 97 && letter <= 102 ? letter - 87 : -1;
}
