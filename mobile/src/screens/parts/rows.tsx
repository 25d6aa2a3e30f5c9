// Rows of lists, and what a list shows without rows.

import type { Resource } from '@madang/chat'
import { useChat } from '@madang/chat/react'
import type { ReactNode } from 'react'
import { ActivityIndicator, Pressable, StyleSheet, View } from 'react-native'
import { useTexts, useTheme } from '../look'
import { explain } from '../words'
import { Button, Icon, Label, layout, nativeLabel, type IconName } from './basics'

interface RowProps {
  title: string
  note?: string
  icon?: IconName
  picture?: ReactNode
  isDanger?: boolean
  /** With a role of a choice, the row shows whether it is checked. */
  role?: 'button' | 'checkbox' | 'radio' | 'switch'
  isChecked?: boolean
  onPress?: () => void
  /** Controls at the end of the row. */
  children?: ReactNode
}

export function Row({ title, note, icon, picture, isDanger = false, role = 'button', isChecked, onPress, children }: RowProps) {
  const theme = useTheme()
  const color = isDanger ? theme.danger : undefined
  const content = (
    <>
      {icon ? <Icon name={icon} color={color ?? theme.secondaryText} /> : picture}
      <View style={layout.fill}>
        <Label kind={picture ? 'name' : 'body'} color={color} numberOfLines={picture ? 1 : 2}>{title}</Label>
        {note ? <Label kind="note" numberOfLines={1}>{note}</Label> : null}
      </View>
      {role === 'switch' ? <Toggle isOn={isChecked === true} /> : role !== 'button' && <Check isChecked={isChecked === true} />}
    </>
  )
  return (
    <View style={styles.row}>
      {onPress
        ? (
            <Pressable
              role={role} aria-label={nativeLabel(note ? `${title}, ${note}` : title)} aria-checked={isChecked} onPress={onPress}
              style={({ pressed }) => [styles.content, pressed && { backgroundColor: theme.surface }]}
            >
              {content}
            </Pressable>
          )
        : <View style={styles.content}>{content}</View>}
      {children ? <View style={styles.controls}>{children}</View> : null}
    </View>
  )
}

function Check({ isChecked }: { isChecked: boolean }) {
  const theme = useTheme()
  return (
    <View style={[styles.check, isChecked ? { backgroundColor: theme.accent, borderColor: theme.accent } : { borderColor: theme.secondaryText }]}>
      {isChecked && <Icon name="check" size={18} color={theme.onAccent} />}
    </View>
  )
}

/** Toggle only shows the state. The whole row is the control, since a Switch is smaller than a finger. */
function Toggle({ isOn }: { isOn: boolean }) {
  const theme = useTheme()
  return (
    <View style={[styles.track, { backgroundColor: isOn ? theme.accent : theme.secondaryText, alignItems: isOn ? 'flex-end' : 'flex-start' }]}>
      <View style={[styles.thumb, { backgroundColor: theme.background }]} />
    </View>
  )
}

export function SwitchRow({ title, icon, isOn, onChange }: { title: string; icon: IconName; isOn: boolean; onChange: (isOn: boolean) => void }) {
  return <Row role="switch" title={title} icon={icon} isChecked={isOn} onPress={() => { onChange(!isOn) }} />
}

export function Section({ title }: { title: string }) {
  return <Label role="heading" kind="note" style={styles.section}>{title}</Label>
}

export function Notice({ icon, title, hint, children }: { icon?: IconName; title?: string; hint?: string; children?: ReactNode }) {
  const theme = useTheme()
  return (
    <View style={styles.notice}>
      {icon && <View style={[styles.noticeIcon, { backgroundColor: theme.surface }]}><Icon name={icon} size={32} color={theme.secondaryText} /></View>}
      {title ? <Label kind="heading" style={layout.centred}>{title}</Label> : null}
      {hint ? <Label kind="note" style={layout.centred}>{hint}</Label> : null}
      {children}
    </View>
  )
}

export function Spinner() {
  const theme = useTheme()
  return <Notice><ActivityIndicator aria-label={useTexts().loading} color={theme.secondaryText} /></Notice>
}

export function Failure({ problem, retry }: { problem: unknown; retry: () => void }) {
  const t = useTexts()
  return <Notice icon="alert" hint={explain(problem, t)}><Button title={t.retry} kind="link" onPress={retry} /></Notice>
}

/** Loaded shows its children when a resource is ready, and else why it is not. */
export function Loaded({ resource, children }: { resource: Resource; children?: ReactNode }) {
  const t = useTexts()
  const isOffline = useChat().status === 'offline'
  if (resource.status === 'ready') return children
  if (resource.status === 'loading') return isOffline ? <Notice hint={t.problems.offline} /> : <Spinner />
  return <Failure problem={resource.problem} retry={() => { resource.load().catch(() => {}) }} /> // the resource has the new problem
}

const styles = StyleSheet.create({
  row: { flexDirection: 'row', alignItems: 'center' },
  content: { flex: 1, minHeight: 52, flexDirection: 'row', alignItems: 'center', gap: 12, paddingHorizontal: 16, paddingVertical: 8 },
  controls: { flexDirection: 'row', alignItems: 'center', gap: 6, paddingRight: 10 },
  track: { width: 46, padding: 3, borderRadius: 14 },
  thumb: { width: 22, height: 22, borderRadius: 11 },
  check: { width: 24, height: 24, borderRadius: 12, borderWidth: 1.5, alignItems: 'center', justifyContent: 'center' },
  section: { paddingHorizontal: 16, paddingTop: 16, paddingBottom: 4, fontWeight: '600' },
  notice: { flexGrow: 1, alignItems: 'center', justifyContent: 'center', gap: 6, padding: 24 },
  noticeIcon: { width: 64, height: 64, borderRadius: 32, marginBottom: 8, alignItems: 'center', justifyContent: 'center' },
})
