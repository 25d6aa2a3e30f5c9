// Opens the emoji picker, for reactions and for the text field. Its code and data load at the first use.
import { useTexts } from './context'
import { commonEmoji } from './emoji-text'
import type { Overlay } from './overlay'
import { usePart } from './part'

export function showEmoji({ showPopup, closePopup }: Overlay, button: Element, label: string, chosen: (emoji: string) => void): void {
  const choose = (emoji: string) => {
    closePopup()
    chosen(emoji)
  }
  showPopup(button, label, () => <LoadedPicker choose={choose} />)
}

function LoadedPicker({ choose }: { choose: (emoji: string) => void }) {
  const t = useTexts()
  const loaded = usePart(() => import('./emoji-picker'), 'EmojiPicker')
  if (typeof loaded === 'object') return <loaded.EmojiPicker choose={choose} />
  return (
    <div class="picker">
      {loaded ? <p class="problem" role="alert">{t.picker.failed}</p> : <p class="hint" role="status">{t.loadingPart}</p>}
      {loaded && (
        <div class="emoji-grid">
          {commonEmoji.map(emoji => <button type="button" key={emoji} onClick={() => { choose(emoji) }}>{emoji}</button>)}
        </div>
      )}
    </div>
  )
}
