import type { Entry, Piece, StreamState } from '../wire.js'
import type { Channel } from './channel.js'

export const byteLength = (text: string): number => new TextEncoder().encode(text).length

/** Streams has the text so far of the messages that grow in a room. A piece can come before its message. */
export class Streams {
  readonly texts = new Map<number, { text: string; size: number }>()
  readonly #asked = new Map<number, Piece[]>() // the pieces that came after a gap

  constructor(
    readonly channel: Channel,
    readonly grown: (seq: number) => void,
  ) {}

  received(piece: Piece): void {
    const { seq, offset } = piece
    const { text = '', size = 0 } = this.texts.get(seq) ?? {}
    const end = offset + byteLength(piece.text)
    if (end <= size) return
    if (offset === 0 || offset === size) {
      this.texts.set(seq, { text: (offset ? text : '') + piece.text, size: end })
      this.grown(seq)
    } else if (!this.#asked.get(seq)?.push(piece)) void this.#ask(seq)
  }

  arrived({ type, target = 0 }: Entry): void {
    if (type === 'edit' || type === 'delete') this.texts.delete(target)
  }

  async #ask(seq: number): Promise<void> {
    const later: Piece[] = []
    this.#asked.set(seq, later)
    const state = await this.channel.read<StreamState>('stream.get', { seq }).catch(() => undefined)
    this.#asked.delete(seq)
    if (state && !state.end) for (const piece of [{ ...state, offset: 0 }, ...later]) this.received(piece)
  }
}
