// The content of a dialog that asks before an action that cannot be undone.
interface Props { text: string; action: string; cancel: string; agree: () => void; close: () => void }

export function Question({ text, action, cancel, agree, close }: Props) {
  const confirm = () => {
    agree()
    close()
  }
  return (
    <>
      <p>{text}</p>
      <div class="buttons">
        <button type="button" class="button" onClick={close}>{cancel}</button>
        <button type="button" class="button button-danger" onClick={confirm}>{action}</button>
      </div>
    </>
  )
}
