// The open reports of a room. Each decision acts, and then resolves its report.
import type { TypedChat } from '@madang/chat'
import type { Report } from '@madang/chat/api'
import { cut, textOfData } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'
import { nameOf } from '../../ui/content'
import { useTexts, useUi } from '../../ui/context'
import { explain } from '../../ui/texts'
import { moderationTexts, Quote, showRestrict } from '../restrict'
import { recentSeconds } from './menu'
import type { Connected } from './scene'
import { useLiveTexts } from './texts'

type Decision = 'dismiss' | 'delete' | 'mute' | 'ban'

export function Reports({ scene, close }: { scene: Connected; close: () => void }) {
  const t = useTexts()
  const own = useLiveTexts()
  const [reports, setReports] = useState<readonly Report[]>()
  const [problem, setProblem] = useState<unknown>()
  const load = () => {
    const chat: TypedChat = scene.chat
    chat.call('reports.list', { room: scene.room.id, limit: 20 }).then(page => {
      setReports(page.reports)
    }, setProblem)
  }
  useEffect(load, [])
  return (
    <div class="live-reports">
      <h2>{own.reports}</h2>
      {problem !== undefined && (
        <p class="problem" role="alert">
          {explain(problem, t)}
        </p>
      )}
      {reports?.length === 0 && <p class="hint">{own.noReports}</p>}
      {reports?.map(report => (
        <Reported key={report.seq} scene={scene} report={report} resolved={load} />
      ))}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>
          {t.close}
        </button>
      </div>
    </div>
  )
}

function Reported({ scene, report, resolved }: { scene: Connected; report: Report; resolved: () => void }) {
  const { room } = scene
  const chat: TypedChat = scene.chat
  const ui = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const acts = moderationTexts(t)
  const copy = report.message as { data?: unknown; from?: { name?: string } } | undefined
  const user = { id: report.from, name: copy?.from?.name ?? report.from }
  const quote = cut(textOfData(copy?.data) ?? t.brokenMessage, 300, '…')
  const decide = async (action: Decision) => {
    if (action === 'delete') await room.moderation.deleteMessage(report.seq)
    if (action === 'mute' || action === 'ban') {
      const deletes = action === 'ban' ? recentSeconds : 0
      if (!(await showRestrict(ui, { room, user, act: action, quote, deletes }))) return
    }
    await chat.call('reports.resolve', { room: room.id, seq: report.seq, action })
    resolved()
  }
  const deletion = !room.onHold && { delete: t.delete }
  const labels = { dismiss: own.dismiss, ...deletion, mute: acts.mute.action, ban: acts.ban.action }
  return (
    <div role="group" aria-label={t.said(nameOf(user, t), quote)}>
      <p>
        <b dir="auto">{nameOf(user, t)}</b>{' '}
        <span class="hint">{own.reportCount(String(report.count), report.count)}</span>
      </p>
      <Quote text={quote} />
      {Object.entries(labels).map(([action, label]) => (
        <button
          key={action}
          type="button"
          class="link"
          onClick={() => void ui.overlay.attempt(() => decide(action as Decision))}
        >
          {label}
        </button>
      ))}
    </div>
  )
}
