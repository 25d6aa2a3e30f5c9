import { useLayoutEffect, useState } from 'preact/hooks'

const longestWait = 60_000 // timers stand still while a device sleeps

const startOfToday = () => new Date().setHours(0, 0, 0, 0)

// useToday renders the component again at midnight. Components that show "Today" or "Yesterday" need it.
export function useToday(): void {
  const [, setToday] = useState(startOfToday)
  useLayoutEffect(() => {
    let timer = 0
    const check = () => {
      setToday(startOfToday())
      timer = window.setTimeout(check, Math.min(longestWait, new Date().setHours(24, 0, 0, 0) - Date.now()))
    }
    check()
    return () => { clearTimeout(timer) }
  }, [])
}
