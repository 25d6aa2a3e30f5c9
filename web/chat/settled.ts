import { useEffect, useState } from 'preact/hooks'

const pause = 200 // ms

// useSettled returns the text of a search field once the user has paused typing. An empty text returns at once.
export function useSettled(text: string): string {
  const [settled, set] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => { set(text) }, text ? pause : 0)
    return () => { clearTimeout(timer) }
  }, [text])
  return text && settled
}
