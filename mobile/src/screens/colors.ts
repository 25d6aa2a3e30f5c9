// Completes the colours of an app to a whole theme.

import { correctTextColor, isDarkColor, type Rgb } from '@madang/chat/display'
import { processColor } from 'react-native'
import { darkTheme, lightTheme, type Theme } from './theme'

/** Each pair has a colour of text, and the colour behind it. */
const pairs = [
  ['onAccent', 'accent'],
  ['onDanger', 'danger'],
  ['onBubble', 'bubble'],
  ['onOwnBubble', 'ownBubble'],
] as const

/** rgbOf returns nothing for a translucent colour, or one that only the system knows. */
function rgbOf(color: string | undefined): Rgb | undefined {
  const argb = processColor(color)
  if (typeof argb !== 'number' || argb >>> 24 !== 255) return undefined
  return [16, 8, 0].map(shift => (argb >> shift) & 255)
}

/** completeTheme keeps each colour that the app has set, and chooses the others so that text is readable. */
export function completeTheme(own: Partial<Theme>, isSystemDark: boolean): Theme {
  const background = rgbOf(own.background)
  const isDark = own.isDark ?? (background ? isDarkColor(background) : isSystemDark)
  const theme = { ...(isDark ? darkTheme : lightTheme), ...own }
  for (const [text, behind] of pairs) {
    const [front, back] = [rgbOf(theme[text]), rgbOf(own[behind])]
    if (!own[text] && front && back) theme[text] = correctTextColor(front, back) ?? theme[text]
  }
  return theme
}
