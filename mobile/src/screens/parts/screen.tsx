// The frame of a screen: its look, its header, and pages that cover each other.

import { useChat } from '@madang/chat/react'
import { useContext, useEffect, useEffectEvent, useState, type ReactNode } from 'react'
import { BackHandler, Keyboard, KeyboardAvoidingView, Platform, StyleSheet, View } from 'react-native'
import { useSafeAreaInsets } from 'react-native-safe-area-context'
import { LookProvider, useTexts, useTheme, type LookProps } from '../look'
import { IconButton, Label, layout, onWeb } from './basics'
import { CoveredContext, OverlayContext, OverlayProvider } from './overlay'

const connectingPause = 1000 // ms in which a usual connect ends, so that the line does not flash

/** Screen uses the sheets and toasts of an outer screen, so that a toast outlasts a change of the page. */
export function Screen({ theme, texts, children }: LookProps & { children: ReactNode }) {
  const isInner = useContext(OverlayContext) !== undefined
  return (
    <LookProvider theme={theme} texts={texts}>
      {isInner ? children : <View style={layout.fill}><OverlayProvider>{children}</OverlayProvider></View>}
    </LookProvider>
  )
}

/**
 * Page keeps its content inside the safe area and above the keyboard, which covers the lower inset.
 * Android needs the padding too, since version 15 (react-native#49759).
 */
export function Page({ children }: { children: ReactNode }) {
  const { top, bottom, left, right } = useSafeAreaInsets()
  return (
    <KeyboardAvoidingView behavior="padding" keyboardVerticalOffset={-bottom} style={[layout.fill, { backgroundColor: useTheme().background }]}>
      <View style={[layout.fill, { paddingTop: top, paddingBottom: bottom, paddingLeft: left, paddingRight: right }]}>{children}</View>
    </KeyboardAvoidingView>
  )
}

/** Layer fills its parent. A covered layer keeps its state and its scroll position, but closes its sheets and is out of the user's reach. */
export function Layer({ isCovered = false, children }: { isCovered?: boolean; children: ReactNode }) {
  useEffect(() => { if (isCovered) Keyboard.dismiss() }, [isCovered])
  const isParentCovered = useContext(CoveredContext)
  return (
    <View aria-hidden={isCovered} style={[StyleSheet.absoluteFill, isCovered && styles.covered]}>
      <CoveredContext.Provider value={isCovered || isParentCovered}>{children}</CoveredContext.Provider>
    </View>
  )
}

/** useBackButton handles Android's back button while it has an action and no page covers it. The action that was set last comes first. */
export function useBackButton(goBack: (() => void) | undefined): void {
  const isCovered = useContext(CoveredContext)
  const isActive = goBack !== undefined && !isCovered && Platform.OS === 'android'
  const handle = useEffectEvent(() => {
    goBack?.()
    return true
  })
  useEffect(() => {
    if (!isActive) return undefined
    const subscription = BackHandler.addEventListener('hardwareBackPress', () => handle())
    return () => { subscription.remove() }
  }, [isActive])
}

interface HeaderProps {
  title: string
  note?: string
  picture?: ReactNode
  onBack?: () => void
  /** Buttons at the end. */
  children?: ReactNode
}

export function Header({ title, note, picture, onBack, children }: HeaderProps) {
  const t = useTexts()
  return (
    <>
      <View style={[styles.header, onBack && styles.withBack]}>
        {onBack && <IconButton icon="back" label={t.back} onPress={onBack} />}
        {picture ? <View style={styles.picture}>{picture}</View> : null}
        <View style={layout.fill}>
          <Label role="heading" kind={onBack ?? picture ? 'heading' : 'title'} numberOfLines={1}>{title}</Label>
          {note ? <Label kind="small" numberOfLines={1}>{note}</Label> : null}
        </View>
        {children}
      </View>
      <ConnectionLine />
    </>
  )
}

function ConnectionLine() {
  const t = useTexts()
  const { status, behind, busy, suspended } = useChat()
  if (suspended) return <StatusLine text={t.problems.suspended} />
  if (busy) return <StatusLine text={t.busy} />
  if (behind) return <StatusLine text={t.behind} />
  if (status === 'offline') return <StatusLine text={t.offline} />
  return status === 'connecting' ? <Delayed><StatusLine text={t.connecting} /></Delayed> : null
}

function Delayed({ children }: { children: ReactNode }) {
  const [isDue, setDue] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => { setDue(true) }, connectingPause)
    return () => { clearTimeout(timer) }
  }, [])
  return isDue ? children : null
}

function StatusLine({ text }: { text: string }) {
  return (
    <View role="status" aria-live="polite" style={[styles.status, { backgroundColor: useTheme().surface }]}>
      <Label kind="small" style={layout.centred}>{text}</Label>
    </View>
  )
}

const styles = StyleSheet.create({
  covered: Platform.OS === 'web' ? onWeb({ contentVisibility: 'hidden' }) : { opacity: 0, pointerEvents: 'none' },
  header: { minHeight: 56, flexDirection: 'row', alignItems: 'center', paddingLeft: 16, paddingRight: 8 },
  withBack: { paddingLeft: 2 },
  picture: { marginRight: 10 },
  status: { paddingHorizontal: 16, paddingVertical: 6 },
})
