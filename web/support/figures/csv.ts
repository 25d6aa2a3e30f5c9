// Writes CSV (RFC 4180) that a spreadsheet opens without running or converting anybody's text.

// A string is a person's text. Write { plain } for a value of the program that the spreadsheet may convert, such as a date.
export type Cell = string | number | undefined | { plain: string }

// Where the list separator is a semicolon, Excel ignores these quotes, and a cell can begin inside the text.
const formulaStart = /(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g
const convertible = /^\s*(?:[\d.,:/%$() -]+(?:e[+-]?\d+)?|true|false)\s*$/i // 007 would become 7

function fieldOf(cell: Cell): string {
  if (typeof cell === 'object') return cell.plain
  if (typeof cell !== 'string') return String(cell ?? '')
  const text = convertible.test(cell) ? `'${cell}` : cell.replace(formulaStart, "$1'")
  return `"${text.replaceAll('"', '""')}"`
}

// csvOf begins with a byte order mark. Without it, Excel reads Korean in the system's code page.
export function csvOf(rows: Cell[][]): string {
  return `\ufeff${rows.map(row => `${row.map(fieldOf).join(',')}\r\n`).join('')}`
}
