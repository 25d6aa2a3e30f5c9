// The question before a mute or a ban of a message's writer.
import type { Message, Room } from '@madang/chat'
import { useState } from 'react'
import { StyleSheet, View } from 'react-native'
import { useTexts, useTheme } from '../look'
import { Label } from '../parts/basics'
import { SheetForm } from '../parts/form'
import { Row } from '../parts/rows'
import { nameOf } from '../words'

const hour = 3600
const day = 24 * hour
const durations = [
  ['tenMinutes', 600],
  ['hour', hour],
  ['day', day],
  ['untilLifted', 0],
] as const
const deletions = [
  ['keepMessages', 0],
  ['hour', hour],
  ['day', day],
  ['week', 7 * day],
] as const

interface Props {
  room: Room
  message: Message
  act: 'mute' | 'ban'
  /** The line that stands for the message. */
  quote: string
}

export function RestrictSheet({ room, message: { from }, act, quote }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const [seconds, setSeconds] = useState(act === 'mute' ? 600 : 0)
  const [deleteMessages, setDeleteMessages] = useState(0)
  const { action, title, effect } = t.restrict[act]
  const restrict = () =>
    room.moderation[act](from.id, { ...(seconds > 0 && { seconds }), ...(deleteMessages > 0 && { deleteMessages }) })
  return (
    <SheetForm title={title(nameOf(from, t))} button={action} action={restrict} isDanger>
      <Label numberOfLines={2} style={[styles.quote, { borderColor: theme.line }]}>
        {quote}
      </Label>
      <Label kind="note">{effect}</Label>
      {room.parent ? <Label kind="note">{t.sharedEffect}</Label> : null}
      <TimeChoice label={t.restrict.duration} times={durations} chosen={seconds} onChoose={setSeconds} />
      {!room.onHold && (
        <TimeChoice
          label={t.restrict.deleteRecent}
          times={deletions}
          chosen={deleteMessages}
          onChoose={setDeleteMessages}
        />
      )}
    </SheetForm>
  )
}

interface ChoiceProps {
  label: string
  times: typeof durations | typeof deletions
  chosen: number
  onChoose: (seconds: number) => void
}

function TimeChoice({ label, times, chosen, onChoose }: ChoiceProps) {
  const t = useTexts()
  return (
    <>
      <Label kind="name">{label}</Label>
      <View role="radiogroup" aria-label={label} style={styles.rows}>
        {times.map(([name, seconds]) => (
          <Row
            key={name}
            role="radio"
            title={t.restrict[name]}
            isChecked={seconds === chosen}
            onPress={() => {
              onChoose(seconds)
            }}
          />
        ))}
      </View>
    </>
  )
}

const styles = StyleSheet.create({
  quote: { paddingLeft: 10, borderLeftWidth: 3 },
  rows: { marginHorizontal: -16, marginVertical: -8 },
})
