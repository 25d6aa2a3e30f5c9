// The questions for the actions in a room. The screens of rooms and of reports share them.
import type { Api } from '../api'
import { useConsole, useTexts } from '../context'
import type { Question } from '../parts/confirm'
import type { Texts } from '../texts'

const hour = 3600
const day = 24 * hour
const restrictions = [600, hour, day, 7 * day, 0]
const slowModes = [0, 5, 10, 30, 60, 300, hour]

export const useModeration = (room: string): Moderation => new Moderation(useConsole().api, useTexts(), room)

class Moderation {
  constructor(private readonly api: Api, private readonly t: Texts, private readonly room: string) {}

  deleteMessage(seq: number): Question {
    const { api, t, room } = this
    return { ...t.moderation.deleteMessage, isDangerous: true, hasReason: true, run: ({ reason }) => api.call('mod.delete', { room, seq, reason }) }
  }

  restrict(action: 'mute' | 'ban', user: string): Question {
    const { api, t, room } = this
    return {
      ...t.moderation[action](user, room),
      isDangerous: true,
      hasReason: true,
      seconds: { label: t.moderation.duration, choices: restrictions, chosen: action === 'mute' ? hour : 0, zero: t.moderation.untilLifted },
      run: ({ seconds, reason }) => api.call(`mod.${action}`, { room, user, reason, seconds: seconds || undefined }),
    }
  }

  lift(action: 'unmute' | 'unban', user: string): Question {
    const { api, t, room } = this
    return { ...t.moderation[action](user, room), run: () => api.call(`mod.${action}`, { room, user }) }
  }

  freeze(action: 'freeze' | 'unfreeze'): Question {
    const { api, t, room } = this
    const isOn = action === 'freeze'
    return { ...t.moderation[action](room), isDangerous: isOn, hasReason: isOn, run: ({ reason }) => api.call(`mod.${action}`, { room, reason }) }
  }

  hold(action: 'hold' | 'release'): Question {
    const { api, t, room } = this
    const isDangerous = action === 'release'
    return { ...t.moderation[action](room), isDangerous, hasReason: true, run: ({ reason }) => api.call(`room.${action}`, { room, reason }) }
  }

  slow(current: number): Question {
    const { api, t, room } = this
    const choices = [...new Set([...slowModes, current])].sort((a, b) => a - b)
    return {
      ...t.moderation.slow(room),
      seconds: { label: t.moderation.interval, choices, chosen: current, zero: t.moderation.off },
      run: ({ seconds }) => api.call('mod.slow', { room, seconds }),
    }
  }
}
