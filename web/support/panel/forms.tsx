// The forms for an address, its code and a rating.
import type { Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useRef } from 'preact/hooks'
import { useChanges } from '../../ui/live'
import { addressField, isAddress } from '../address'
import type { Contact, MailState, Rating } from '../wire'
import { hasCode, isUnattended, lastOf, type Props } from './steps'
import { usePanelTexts } from './ui'

// addressIn returns the visitor's newest address, unless the desk would skip it.
function addressIn(room: Room): string | undefined {
  const email = (lastOf(room, 'contact')?.data as Contact | undefined)?.email
  return isAddress(email) ? email : undefined
}

// submitted returns a handler that passes on the text of a form's field.
const submitted = (field: string, work: (text: string) => void) => (event: Event) => {
  event.preventDefault()
  work((new FormData(event.currentTarget as HTMLFormElement).get(field) as string).trim())
}

// Address asks for the visitor's address, shows it in every step, and asks for the code that the desk has mailed there.
// The node refuses a change by the link in a mail.
export function Address({ visit, room, info, status }: Props) {
  useChanges(room)
  const { panel: t, code: lang } = usePanelTexts()
  const isChanging = useSignal(false)
  const typed = addressIn(room)
  const signed: unknown = room.attributes['customer_email']
  const wasAsked = useRef(false) // the form stays when the status changes, because the visitor may be typing
  if (!info) return null
  wasAsked.current ||= isUnattended(info, status)
  const email = typed ?? (wasAsked.current && isAddress(signed) ? signed : undefined)
  const send = (data: Contact) => {
    if (data.email !== email) visit.send({ type: 'contact', data })
    isChanging.value = false
  }
  if (!email) {
    return (
      wasAsked.current &&
      !visit.isMailed && (
        <div class="card">
          <ContactForm hint={info.mail ? t.leaveAddress : t.leaveContact} send={send} />
        </div>
      )
    )
  }
  if (isChanging.value)
    return (
      <div class="card" ref={focusField}>
        <ContactForm hint={t.changeAddress} current={email} send={send} />
      </div>
    )
  const change = !visit.isMailed && (
    <button
      type="button"
      class="link"
      onClick={() => {
        isChanging.value = true
      }}
    >
      {t.changeAddress}
    </button>
  )
  const { address } = (room.state.get('mail')?.data as MailState | undefined) ?? {}
  const contact = lastOf(room, 'contact')
  const checked = address?.seq === contact?.seq ? address : undefined
  if (checked?.status === 'unsubscribed')
    return (
      <p class="step address">
        {t.unsubscribed}
        {change}
      </p>
    )
  if (!info.mail || !typed || visit.isMailed || checked?.status === 'confirmed') {
    return (
      <p class="step address">
        {(info.mail ? t.answerTo : t.hasContact)(email)}
        {change}
      </p>
    )
  }
  if (checked?.status === 'failed') {
    return (
      <div class="card">
        <p class="problem address" role="alert">
          {t.addressRefused(email)}
        </p>
        <p>
          {change}{' '}
          <button
            type="button"
            class="link"
            onClick={() => {
              visit.send({ type: 'contact', data: { email, lang } })
            }}
          >
            {t.sendCodeAgain}
          </button>
        </p>
      </div>
    )
  }
  const isSent = (checked ?? (hasCode(contact) ? address : undefined))?.status === 'sent'
  return (
    <form
      class="card"
      onSubmit={submitted('code', code => {
        visit.send({ type: 'contact', data: { email, lang, code } })
      })}
    >
      <p class="hint">
        {(isSent ? t.enterCode : t.codeComes)(email)} {change}
      </p>
      {checked?.wrong && (
        <p class="problem" role="alert">
          {t.wrongCode}
        </p>
      )}
      <div class="field card-row">
        <input
          name="code"
          inputMode="numeric"
          pattern=" *[0-9]{6} *"
          required
          autocomplete="one-time-code"
          aria-label={t.code}
          placeholder={t.code}
        />
        <button type="submit" class="button button-main">
          {t.confirm}
        </button>
      </div>
    </form>
  )
}

function focusField(card: HTMLElement | null): void {
  card?.querySelector('input')?.focus()
}

function ContactForm({
  hint,
  current = '',
  send,
}: {
  hint: string
  current?: string
  send: (contact: Contact) => void
}) {
  const { panel: t, save, code: lang } = usePanelTexts()
  return (
    <form
      onSubmit={submitted('email', email => {
        send({ email, lang })
      })}
    >
      <p class="hint">{hint}</p>
      <div class="field card-row">
        <input
          name="email"
          {...addressField}
          defaultValue={current}
          required
          autocomplete="email"
          aria-label={t.email}
          placeholder={t.email}
        />
        <button type="submit" class="button button-main">
          {save}
        </button>
      </div>
    </form>
  )
}

export function RatingForm({ send }: { send: (rating: Rating) => void }) {
  const t = usePanelTexts().panel
  const score = useSignal(0)
  const rate = (text: string) => {
    if (score.value > 0) send({ score: score.value, ...(text && { text }) })
    score.value = 0 // the form stays until the room reports the rating, so a second press must find no score
  }
  return (
    <form class="card" onSubmit={submitted('text', rate)}>
      <fieldset class="stars">
        <legend class="card-title">{t.rate}</legend>
        {[1, 2, 3, 4, 5].map(n => (
          <label key={n} class={n <= score.value ? 'is-lit' : undefined}>
            <input
              type="radio"
              name="score"
              checked={n === score.value}
              aria-label={t.score(n)}
              onChange={() => {
                score.value = n
              }}
            />
            <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
              <path d="M12 3l2.8 5.8 6.2.9-4.5 4.4 1.1 6.3-5.6-3-5.6 3 1.1-6.3L3 9.7l6.2-.9z" />
            </svg>
          </label>
        ))}
      </fieldset>
      {score.value > 0 && (
        <>
          <div class="field">
            <input name="text" maxLength={500} autocomplete="off" aria-label={t.comment} placeholder={t.comment} />
          </div>
          <button type="submit" class="button button-main">
            {t.sendRating}
          </button>
        </>
      )}
    </form>
  )
}
