// Folds a text with many lines, until the user asks for the rest.
import { firstLines } from '@madang/chat/display'
import { useState, type ReactNode } from 'react'
import { Pressable, StyleSheet } from 'react-native'
import { useTexts } from '../look'
import { Label } from '../parts/basics'

const linesOfStream = 200

/** useFolded returns the part of a text to show, and a button for the rest. The end of a stream does not fold its text further. */
export function useFolded(text: string, color: string, isGrowing = false): [shown: string, button: ReactNode] {
  const t = useTexts()
  const [isExpanded, setExpanded] = useState(false)
  const [lines] = useState(isGrowing ? linesOfStream : undefined)
  const shown = isExpanded ? text : firstLines(text, lines)
  if (shown === text) return [text, null]
  const expand = () => {
    setExpanded(true)
  }
  const button = (
    <Pressable role="button" aria-label={t.showMore} onPress={expand} hitSlop={12}>
      <Label color={color} style={styles.more}>
        {t.showMore}
      </Label>
    </Pressable>
  )
  return [shown, button]
}

const styles = StyleSheet.create({
  more: { fontWeight: '600', textDecorationLine: 'underline' },
})
