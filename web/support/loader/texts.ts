// The texts that the loader needs before the panel has loaded its language.
import { browserLanguage, primaryLanguage } from '../../ui/texts/locale'

const texts: Partial<Record<string, [label: string, failure: string]>> = {
  ar: ['الدردشة مع الدعم', 'الدردشة غير متاحة.'],
  de: ['Support-Chat', 'Der Chat ist nicht verfügbar.'],
  es: ['Chat de soporte', 'El chat no está disponible.'],
  fr: ['Chat d’assistance', 'Le chat n’est pas disponible.'],
  ja: ['サポートチャット', 'チャットを利用できません。'],
  ko: ['채팅 상담', '지금은 채팅을 열 수 없습니다.'],
  pt: ['Chat de suporte', 'O chat não está disponível.'],
  zh: ['在线客服', '聊天暂不可用。'],
}

export function textsOf(language: string | undefined): { label: string; failure: string } {
  const known = texts[primaryLanguage(language || browserLanguage(code => code in texts))]
  const [label, failure] = Array.isArray(known) ? known : ['Support chat', 'The chat is not available.']
  return { label, failure }
}
