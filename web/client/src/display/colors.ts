// Keeps text readable on the colours that an app chooses. Contrast is the ratio of WCAG 2, from 1 to 21.

/** Rgb has the red, green and blue of an sRGB colour, each from 0 to 255. */
export type Rgb = readonly number[]

/** A colour with this contrast stays, so an app keeps the colours of its brand. */
const leastContrast = 3
const steps = 20

function luminanceOf(color: Rgb): number {
  const linear = (share: number) => (share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4)
  const [red = 0, green = 0, blue = 0] = color.map(channel => linear(channel / 255))
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue
}

function contrastOf(one: Rgb, other: Rgb): number {
  const ratio = (luminanceOf(one) + 0.05) / (luminanceOf(other) + 0.05)
  return Math.max(ratio, 1 / ratio)
}

/** isDarkColor reports whether white text reads better on a colour than black text. */
export function isDarkColor(color: Rgb): boolean {
  return contrastOf(color, [255, 255, 255]) > contrastOf(color, [0, 0, 0])
}

/**
 * correctTextColor returns a CSS colour for a text that is unreadable on its background, and else undefined.
 * It mixes the text's colour with white or black, until it has the wanted contrast or is pure.
 */
export function correctTextColor(text: Rgb, background: Rgb, wantedContrast = 12): string | undefined {
  if (contrastOf(text, background) >= leastContrast) return undefined
  const pure = isDarkColor(background) ? 255 : 0
  let mixed = text
  for (let step = 1; step <= steps && contrastOf(mixed, background) < wantedContrast; step++) {
    mixed = text.map(channel => Math.round(channel + ((pure - channel) * step) / steps))
  }
  return `rgb(${mixed.join(', ')})`
}
