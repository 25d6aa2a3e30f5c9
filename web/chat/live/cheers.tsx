// Hearts that rise beside the rows when viewers cheer. They are animated outside of Preact.
import { useEffect, useRef } from 'preact/hooks'
import type { ViewerRoom } from './scene'

export const cheerName = 'heart'

const mostPerSecond = 6
const rise = 2200 // ms

function release(box: HTMLElement, delay: number): void {
  const heart = box.appendChild(document.createElement('span'))
  heart.textContent = '♥'
  const drift = Math.round(Math.random() * 24 - 12)
  const steps = [
    { opacity: 1, transform: 'scale(0.6)' },
    { opacity: 0, transform: `translate(${drift}px, -180px) scale(1.3)` },
  ]
  heart.animate(steps, { duration: rise, delay, easing: 'ease-out' }).onfinish = () => {
    heart.remove()
  }
}

export function Cheers({ room }: { room: ViewerRoom }) {
  const box = useRef<HTMLDivElement>(null)
  useEffect(
    () =>
      room.on('cheer', counts => {
        const isStill = document.hidden || matchMedia('(prefers-reduced-motion: reduce)').matches
        if (!box.current || isStill) return
        const shown = Math.min(mostPerSecond, Math.ceil(Math.log2(1 + (counts[cheerName] ?? 0))))
        for (let i = 0; i < shown; i++) release(box.current, (i * 1000) / shown)
      }),
    [room],
  )
  return <div class="cheers" ref={box} aria-hidden="true" />
}
