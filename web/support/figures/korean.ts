// Reduces a Korean word to its noun, so that 배송이, 배송은 and 배송되나요 count as 배송. It uses rules, not a dictionary.

const wordsIn = (text: string): string[] => text.split(' ')

// Many particles have one form after a final consonant and another after a vowel. The 이 of 디스플레이 is therefore none.
const afterConsonant = wordsIn('이라도 이라고 이랑 이나 으로 이 은 을 과')
const afterVowel = wordsIn('라도 라고 랑 나 로 가 는 를 와')
const afterBoth = wordsIn('에서 에게 한테 까지 부터 보다 처럼 마다 밖에 께서 에 의 도 만 들')

// These nouns end like a particle, also as the last part of a compound.
const wholeNoun = /(?:문의|동의|회의|주의|추가|불가|평가|[특정원]가|할인가|판매가|[효결초통]과|경로|고양이|어린이|걸이|잡이|놀이|[속온용정각강한시]도|만족도|해상도|제주도|불만|미만|바나나|핸들|캔들|샌들|필요)$/
const shortNouns = new Set(wordsIn('옷 돈 값 책 색 앱 폰 집 약 방 표 차'))

const nounWithVerb = /^(.{2,}?)(?:하[고는려면기나죠지셨시신실여였다]|[했합됐됩]|해[서요주줘도야]|되[나는었면어고지죠]|[할한된될돼해]$|돼[요서]|드[립려리릴렸]|받[고을았으는아]|입니|이에요|예요|인가요|인데|이요)/
const predicate = /(?:요|니다|니까|는데|은데|지만|어서|아서|으면|죠|[았었겠있없][다고어나는음])$/

const finalOf = (stem: string): number => (stem.charCodeAt(stem.length - 1) - 0xac00) % 28
const rieul = 8 // the final ㄹ takes 로, as a vowel does

function withoutParticle(word: string): string | undefined {
  const isSyllable = (stem: string) => /[가-힣]$/.test(stem)
  const strip = (particles: string[], fits: (final: number, particle: string) => boolean) => {
    for (const particle of particles) {
      const stem = word.slice(0, -particle.length)
      if (!word.endsWith(particle) || stem.length < 2 && !shortNouns.has(stem)) continue
      if (!isSyllable(stem) || fits(finalOf(stem), particle)) return stem
    }
    return undefined
  }
  return strip(afterBoth, () => true) ?? strip(afterConsonant, final => final !== 0)
    ?? strip(afterVowel, (final, particle) => final === 0 || final === rieul && particle === '로')
}

// nounOf returns undefined for a verb or adjective in one of its common forms.
export function nounOf(word: string): string | undefined {
  let noun = nounWithVerb.exec(word)?.[1] ?? word
  if (predicate.test(noun) && !wholeNoun.test(noun)) return undefined
  for (let particles = 0; particles < 2 && !wholeNoun.test(noun); particles++) { // as in 매장에서는
    const stem = withoutParticle(noun)
    if (!stem) break
    const mayHaveAnother = /[는은도만의]$/.test(noun) || stem.endsWith('들')
    noun = stem
    if (!mayHaveAnother) break
  }
  return noun.length > 1 || shortNouns.has(noun) ? noun : undefined
}
