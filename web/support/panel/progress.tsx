// What stands between the messages and the text field: typing, the place in the queue, and the forms for an address and a rating.
import { loadPart } from '@madang/chat/parts'
import { nameOf } from '../../ui/content'
import { Icon } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import type { DeskInfo } from '../wire'
import { later } from './later'
import { isUnattended, lastOf, type Props } from './steps'
import { usePanelTexts } from './ui'

const week = 6 * 86_400_000 // a later opening needs its date

// The forms load after the first message, so that the panel opens sooner.
const loadForms = () => loadPart(() => import('./forms'), 'Address')
const Address = later(async () => (await loadForms()).Address)
const RatingForm = later(async () => (await loadForms()).RatingForm)

export function Progress(props: Props) {
  const texts = usePanelTexts()
  useChanges(props.room)
  const [typist] = props.room.typing
  return (
    <div class="progress">
      <p class="typing">{typist && texts.panel.typing(nameOf(typist, texts))}</p>
      <div aria-live="polite"><Step {...props} /><Address key={props.room} {...props} /></div>
    </div>
  )
}

function Step({ visit, room, info, status }: Props) {
  useChanges(room)
  const t = usePanelTexts().panel
  if (status?.status === 'open') return null
  if (status?.status === 'bot') {
    const ask = () => { visit.send({ type: 'handover', data: {} }) }
    return <p class="step">{t.bot}<button type="button" class="button" onClick={ask}><Icon name="person" />{t.person}</button></p>
  }
  if (status?.status === 'closed') {
    const isRated = status.rated === true || lastOf(room, 'rating', status.seq) !== undefined
    return (
      <>
        {!isRated && <RatingForm key={status.seq} send={data => { visit.send({ type: 'rating', data }) }} />}
        <p class="step">{isRated && `${t.thanks} `}{t.closed}</p>
      </>
    )
  }
  const place = status?.place === 1 ? t.next : status?.place ? t.place(status.place) : t.soon
  if (!info || !isUnattended(info, status)) return status ? <p class="step"><Icon name="clock" />{place}</p> : null
  return <div class="card">{info.open ? <p class="card-title"><Icon name="clock" />{place}</p> : <Away info={info} />}</div>
}

// Away names the next opening in the visitor's own time zone.
export function Away({ info: { opens_at: opensAt } }: { info: DeskInfo }) {
  const { locale, panel: t } = usePanelTexts()
  const date = opensAt && opensAt - Date.now() > week ? { month: 'long', day: 'numeric' } as const : {}
  const time = opensAt && new Date(opensAt).toLocaleString(locale, { ...date, weekday: 'long', hour: 'numeric', minute: '2-digit' })
    .replace(/^\((.+?)\)/, '$1') // Korean puts a weekday in parentheses, even without a date before it
  return <p class="card-title"><Icon name="clock" />{time ? t.backAt(time) : t.backSoon}</p>
}
