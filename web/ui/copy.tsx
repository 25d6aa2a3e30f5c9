import type { Ui } from './context'

// copy shows the text in a dialog if the clipboard is not available, as on a page without https.
export async function copy({ overlay, texts }: Ui, text: string, confirmation: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text)
    overlay.toast(() => confirmation)
  } catch {
    const t = texts.value
    await overlay.showDialog(t.copyByHand, close => (
      <>
        <label class="field">
          {t.copyByHand}
          <textarea
            class="copy-field"
            readOnly
            rows={3}
            value={text}
            onFocus={event => {
              event.currentTarget.select()
            }}
          />
        </label>
        <div class="buttons">
          <button type="button" class="button" onClick={close}>
            {t.close}
          </button>
        </div>
      </>
    ))
  }
}
