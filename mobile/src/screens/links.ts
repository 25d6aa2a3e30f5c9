// Finds web addresses in a text.

export interface Piece {
  text: string
  /** Set if the piece is a link. */
  url?: string
}

const address = /\b(?:https?:\/\/|www\.)[^\s<>"]{1,2000}/gi
// A Korean particle follows an address without a space. Korean words after a slash belong to the address.
const particle = /([A-Za-z0-9)])(?:에서|으로|이랑|부터|까지|입니다|이에요|예요|[은는이가을를에로와과도만의랑요]){1,2}$/
// Invisible characters, a backslash or a user name before the host would make it look like another address.
const misleading = /[\p{Cf}\\]|^https?:\/\/(?:[^/?#]*@|[/?#]|$)/iu

function withoutEnding(found: string): string {
  const punctuation = found.includes('(') ? '.,!?:;\'*]' : '.,!?:;\'*])'
  let end = found.length
  while (punctuation.includes(found.charAt(end - 1))) end--
  return found.slice(0, end).replace(particle, '$1')
}

/** piecesOf splits a text at its links. It leaves out bare domains, because file names such as main.py look the same. */
export function piecesOf(text: string): Piece[] {
  const pieces: Piece[] = []
  let done = 0
  for (const { 0: found, index } of text.matchAll(address)) {
    const link = withoutEnding(found)
    const url = /^www\./i.test(link) ? `https://${link}` : link.replace(/^https?/i, scheme => scheme.toLowerCase())
    if (!url.includes('://') || misleading.test(url)) continue
    pieces.push({ text: text.slice(done, index) }, { text: link, url })
    done = index + link.length
  }
  return [...pieces, { text: text.slice(done) }].filter(piece => piece.text)
}
