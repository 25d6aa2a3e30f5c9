// Finds code in a text that is still being written.

// endsInCodeBlock reports whether a line has opened a block with ``` that is not closed yet.
export function endsInCodeBlock(text: string): boolean {
  const pieces = text.split(/`{3,}/)
  return pieces.length % 2 === 0 && /(^|\n) *$/.test(pieces.at(-2) ?? '')
}

// splitAtCode returns the pieces of a text. Those at odd indexes are code, which may lack its closing mark.
export const splitAtCode = (text: string): string[] => text.split(/(```[^]*?(?:```|$)|`[^`\n]*`?)/)

export const endsInCode = (text: string): boolean => splitAtCode(`${text} `).at(-1) === ''
