import { findLinks } from '@madang/chat/display'

export interface Piece {
  text: string
  /** Set if the piece is a link. */
  url?: string
}

/** piecesOf splits a text at its links. */
export function piecesOf(text: string): Piece[] {
  const pieces: Piece[] = []
  let done = 0
  for (const { start, end, href } of findLinks(text)) {
    pieces.push({ text: text.slice(done, start) }, { text: text.slice(start, end), url: href })
    done = end
  }
  return [...pieces, { text: text.slice(done) }].filter(piece => piece.text)
}
