// Asks the node's own rules whether a user may read and write in a room now.
import { read } from '../../ui/form'
import { Icon } from '../../ui/icons'
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { moment } from '../format'
import { Card, Loaded } from '../parts/card'
import { RoomLink } from '../parts/names'
import { changed, type Route } from '../route'
import { wordsFor } from '../texts'
import { usePoll } from '../use-poll'
import { needsDetail } from './user-events'

export function Access({ route, room }: { route: Route; room: string }) {
  const t = useTexts()
  const check = (event: SubmitEvent) => {
    event.preventDefault()
    location.hash = changed(route, { access: read(event.currentTarget, 'room') })
  }
  return (
    <Card title={t.access.title}>
      <form class="inline-form" onSubmit={check}>
        <input name="room" aria-label={t.access.room} placeholder={t.access.room} maxLength={200} autocapitalize="off" spellcheck={false} required />
        <button type="submit" class="button">{t.access.check}</button>
      </form>
      {room ? <Verdicts key={room} user={route.id} room={room} /> : <p class="hint inset">{t.access.hint}</p>}
    </Card>
  )
}

function Verdicts({ user, room }: { user: string; room: string }) {
  const t = useTexts()
  const { api } = useConsole()
  const poll = usePoll(() => api.call('room.access', { room, user }), [])
  return (
    <Loaded poll={poll}>
      {access => (
        <div class="verdicts inset">
          <p class="first-line"><RoomLink room={room} /><span class="hint">{access.role ? wordsFor(t.roles, access.role) : t.access.noRole}</span></p>
          <Verdict verdict={access.read} yes={t.access.mayRead} no={t.access.mayNotRead} />
          <Verdict verdict={access.write} yes={t.access.mayWrite} no={t.access.mayNotWrite} />
        </div>
      )}
    </Loaded>
  )
}

function Verdict({ verdict: { allowed, code, detail, until }, yes, no }: { verdict: Result<'room.access'>['read']; yes: string; no: string }) {
  const t = useTexts()
  return (
    <div class={allowed ? 'verdict good' : 'verdict bad'}>
      <Icon name={allowed ? 'check' : 'block'} />
      <div>
        <b>{allowed ? yes : no}</b> {until !== undefined && t.audit.until(moment(until, t))}
        {code && <p>{wordsFor(t.codes, code)}</p>}
        {detail && needsDetail(code) && <p lang="en">{detail}</p>}
      </div>
    </div>
  )
}
