// The layout of the pictures and videos of a message. It needs only their sizes, so it is final before they load.
import type { MessageFile } from '@madang/chat'

const widest = 360 // pixels
const tallest = 380
const narrowest = 140
const narrowestWithText = 240

const clamp = (least: number, value: number, most: number) => Math.min(most, Math.max(least, value))

// ratioOf returns width by height. A very long picture is cropped.
export function ratioOf({ width, height }: MessageFile, isAlone: boolean): number {
  const ratio = width && height ? width / height : 16 / 9
  return isAlone ? clamp(0.5, ratio, 2.6) : clamp(0.7, ratio, 1.6)
}

export function widthOf(files: readonly MessageFile[], hasText: boolean): number {
  const [first] = files
  if (!first || files.length > 1) return widest
  return Math.round(clamp(hasText ? narrowestWithText : narrowest, Math.min(first.width || widest, tallest * ratioOf(first, true)), widest))
}

// rowsOf makes rows of two or three, the shorter ones first. Of three pictures a wide first one gets a row of its own.
export function rowsOf(files: readonly MessageFile[]): MessageFile[][] {
  const rest = [...files]
  const rows = rest.length === 3 && rest[0] && ratioOf(rest[0], false) > 1 ? [rest.splice(0, 1)] : []
  while (rest.length > 0) rows.push(rest.splice(0, Math.floor(rest.length / Math.ceil(rest.length / 3))))
  return rows
}
