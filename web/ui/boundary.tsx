// Shows a note instead of a message that throws while it renders. The error would otherwise stop the whole feed.
import type { Message } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { useErrorBoundary, useState } from 'preact/hooks'
import { useTexts } from './context'

// Boundary tries again when the message changes, as after an edit or a deletion.
export function Boundary({ message, children }: { message: Message; children: ComponentChildren }) {
  const t = useTexts()
  const [failed, setFailed] = useState<Message>()
  useErrorBoundary((error: unknown) => {
    setFailed(message)
    reportError(error)
  })
  if (failed !== message) return <>{children}</>
  return (
    <div class="line">
      <p class="bubble bubble-deleted">{t.brokenMessage}</p>
    </div>
  )
}
