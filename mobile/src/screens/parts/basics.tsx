// Text, icons and buttons in the colours of the theme.

import { orderPhoneNumbers } from '@madang/chat/display'
import { Children, type ReactNode } from 'react'
import { ActivityIndicator, I18nManager, Image, Platform, Pressable, StyleSheet, Text, View, type TextProps, type TextStyle } from 'react-native'
import { useTheme } from '../look'
import { icons } from './icons'

export type IconName = keyof typeof icons

/** The least width and height of a control. */
export const target = 44

/** onWeb returns CSS that React Native does not have. */
export const onWeb = (css: Record<string, string | number>): object => Platform.OS === 'web' ? css : {}

/**
 * nativeLabel names a control that has several texts, on a phone. A browser takes the name from the content, with the labels of
 * icons and badges: voice control needs a name that contains the visible text (WCAG 2.5.3).
 */
export const nativeLabel = (label: string): string | undefined => Platform.OS === 'web' ? undefined : label

/** asPicture returns the props of a sign inside such a control. Without a label, screen readers skip the sign. */
export const asPicture = (label: string | undefined) =>
  label && Platform.OS === 'web' ? { role: 'img', 'aria-label': label } as const : { 'aria-hidden': true }

const kinds = StyleSheet.create({
  title: { fontSize: 22, lineHeight: 30, fontWeight: '700' },
  heading: { fontSize: 17, lineHeight: 23, fontWeight: '600' },
  name: { fontSize: 16, lineHeight: 22, fontWeight: '600' },
  body: { fontSize: 16, lineHeight: 22 },
  note: { fontSize: 14, lineHeight: 20 },
  small: { fontSize: 12, lineHeight: 16 },
} satisfies Record<string, TextStyle>)

/** Label is text. Notes and small text have the secondary colour. */
export function Label({ kind = 'body', color, style, children, ...rest }: TextProps & { kind?: keyof typeof kinds; color?: string }) {
  const theme = useTheme()
  const usual = kind === 'note' || kind === 'small' ? theme.secondaryText : theme.text
  const ordered = Children.map(children, child => typeof child === 'string' ? orderPhoneNumbers(child, I18nManager.isRTL) : child)
  return <Text lineBreakStrategyIOS="hangul-word" style={[kinds[kind], { color: color ?? usual }, style]} {...rest}>{ordered}</Text>
}

export function Icon({ name, color, size = 24, label }: { name: IconName; color?: string; size?: number; label?: string }) {
  const theme = useTheme()
  const isMirrored = I18nManager.isRTL && ['back', 'chevron', 'reply', 'logOut'].includes(name)
  const box = { width: size, height: size, ...isMirrored && { transform: [{ scaleX: -1 }] } }
  if (Platform.OS === 'web') {
    // A CSS mask is cheaper than an Image, which on the web renders three times and needs an SVG filter for its colour.
    const mask = onWeb({ mask: `url(${icons[name]}) center / contain`, forcedColorAdjust: 'none' })
    return <View {...asPicture(label)} style={[box, mask, { backgroundColor: color ?? theme.text }]} />
  }
  return <Image {...asPicture(label)} source={{ uri: icons[name] }} tintColor={color ?? theme.text} fadeDuration={0} style={box} />
}

interface IconButtonProps {
  icon: IconName
  label: string
  onPress: () => void
  color?: string
  /** The colour of a disc behind the icon. */
  fill?: string
  isDisabled?: boolean
}

export function IconButton({ icon, label, onPress, color, fill, isDisabled = false }: IconButtonProps) {
  return (
    <Pressable role="button" aria-label={label} disabled={isDisabled} onPress={onPress} style={({ pressed }) => [styles.iconButton, pressed && styles.pressed]}>
      <View style={[styles.disc, { backgroundColor: fill }]}><Icon name={icon} color={color} /></View>
    </Pressable>
  )
}

interface ButtonProps {
  title: string
  /** The accessible name, where several buttons have the same title. */
  label?: string
  onPress: () => void
  kind?: 'main' | 'danger' | 'quiet' | 'link'
  /** A small button stands in a row or a header. Its target keeps the full height. */
  isSmall?: boolean
  isBusy?: boolean
  isDisabled?: boolean
}

export function Button({ title, label, onPress, kind = 'main', isSmall = false, isBusy = false, isDisabled = false }: ButtonProps) {
  const theme = useTheme()
  const [fill, color] = {
    main: [theme.accent, theme.onAccent],
    danger: [theme.danger, theme.onDanger],
    quiet: [theme.surface, theme.text],
    link: [undefined, theme.accent],
  }[kind]
  return (
    <Pressable
      role="button" aria-label={label ?? title} aria-busy={isBusy} disabled={isDisabled || isBusy} onPress={onPress}
      style={({ pressed }) => [styles.button, (pressed || isDisabled) && styles.pressed]}
    >
      <View style={[styles.face, isSmall && styles.smallFace, { backgroundColor: fill }]}>
        {isBusy ? <ActivityIndicator aria-hidden color={color} /> : <Label kind={isSmall ? 'note' : 'body'} color={color} style={styles.title}>{title}</Label>}
      </View>
    </Pressable>
  )
}

/** Badge is a dot if it has no content. */
export function Badge({ isQuiet = false, label, children }: { isQuiet?: boolean; label: string; children?: number | string }) {
  const theme = useTheme()
  const text = typeof children === 'number' && children > 999 ? '999+' : children
  return (
    <View {...asPicture(label)} style={[text ? styles.badge : styles.dot, { backgroundColor: isQuiet ? theme.secondaryText : theme.danger }]}>
      {text ? <Label kind="small" color={isQuiet ? theme.background : theme.onDanger} style={styles.title}>{text}</Label> : null}
    </View>
  )
}

export function ProblemText({ children }: { children: ReactNode }) {
  const theme = useTheme()
  return children ? <Label role="alert" kind="note" color={theme.danger}>{children}</Label> : null
}

export const layout = StyleSheet.create({
  fill: { flex: 1 },
  grow: { flexGrow: 1 },
  shrink: { flexShrink: 1 },
  line: { flexDirection: 'row', alignItems: 'center', gap: 6 },
  centred: { textAlign: 'center' },
  form: { paddingHorizontal: 20, paddingVertical: 8, gap: 12 },
})

const styles = StyleSheet.create({
  iconButton: { width: target, height: target, alignItems: 'center', justifyContent: 'center' },
  disc: { width: 36, height: 36, borderRadius: 18, alignItems: 'center', justifyContent: 'center' },
  pressed: { opacity: 0.5 },
  button: { minHeight: target, minWidth: target, justifyContent: 'center' },
  face: { minHeight: 48, paddingHorizontal: 16, borderRadius: 12, alignItems: 'center', justifyContent: 'center' },
  smallFace: { minHeight: 32, paddingHorizontal: 12, borderRadius: 16 },
  title: { fontWeight: '600', textAlign: 'center' },
  badge: { minWidth: 20, minHeight: 20, paddingHorizontal: 6, borderRadius: 10, justifyContent: 'center' },
  dot: { width: 12, height: 12, borderRadius: 6 },
})
