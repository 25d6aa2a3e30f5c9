// The rooms of a small team that writes in Korean and English, as the user Mia Park has them.
import { elsewhere } from './people.mjs'

const names = { 'mia.park': 'Mia Park', hana: '김하나', junho: '이준호', sam: 'Sam Okafor', lena: 'Lena Müller', admin: 'Admin' }

export async function writeConversation(t, node) {
  const [mia, hana, junho, sam, lena, admin] = await Promise.all(Object.entries(names).map(async ([id, name]) => {
    const chat = await elsewhere(t, node.url, id)
    await chat.setProfile({ name })
    return chat
  }))
  await mia.room('lobby').join()
  await sam.room('lobby').post('Good morning, everyone ☀️')
  await writeOtherRooms({ mia, hana, junho, sam })
  await writeLaunch({ mia, hana, junho, sam })
  await lena.contacts.add(mia.me.id)
  await mia.blocks.add('spam-bot')
  await admin.broadcasts.post({ text: 'The office Wi-Fi is down from **6 to 7 pm** today.' })
}

async function writeOtherRooms({ mia, hana, junho, sam }) {
  const members = [mia.me.id]
  await (await sam.create('offsite', { kind: 'private', name: 'Offsite in Jeju', members })).post('Thanks, all! See you next year.')
  await mia.room('offsite').arrange({ archived: true })
  await mia.direct(mia.me.id).post('Renew passport before March')

  const lunch = await junho.create('lunch', { kind: 'public', name: '점심 메뉴', members })
  for (const text of ['배고파요', '국수 어때요?', '12시에 1층에서 만나요']) await lunch.post(text)
  await mia.room('lunch').setNotify('none')

  const photo = await sam.direct(mia.me.id).post({ type: 'image', data: { url: '/mockup.png' } })
  await mia.call('read', { room: photo.room, seq: photo.seq })
  await mia.direct('sam').markUnread()
  const design = await sam.create('design', { kind: 'private', name: 'Design review', members })
  await design.post({ data: { text: '@Mia\u00a0Park could you check the icons?' }, mentions: members })
  await hana.direct(mia.me.id).post('내일 회의 일정을 3시로 옮겨도 될까요?')
}

async function writeLaunch({ mia, hana, junho, sam }) {
  const attributes = { topic: 'Version 2.0 ships on Friday' }
  const own = await mia.create('launch', { kind: 'private', name: 'Spring launch', members: ['hana', 'junho'], attributes })
  await own.invite('sam')
  await own.arrange({ pinned: true })
  await own.moderation.announce('Code freeze is on Thursday at 5 pm.')
  const plan = await sam.room('launch').post('Still open for **2.0**:\n- release notes\n- the crash in `sync()`')
  await junho.room('launch').thread(plan.seq).post('오프라인일 때만 재현되는 것 같아요.')
  await sam.room('launch').thread(plan.seq).post('Fixed. Thanks for catching that!')
  const notes = await own.post('I’ll take the release notes. First draft by noon 🙌')
  for (const chat of [hana, sam]) await chat.room('launch').open()
  for (const chat of [hana, sam]) chat.room('launch').react(notes, '👍', true)
  hana.room('launch').react(notes, '🎉', true)
  await hana.room('launch').post({ data: { text: '고마워요! 번역 일정표는 제가 정리할게요.' }, replyTo: notes.seq })
  hana.room('launch').markRead()
}
