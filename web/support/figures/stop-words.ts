// Words that say nothing about the topic of a conversation. Korean words stand here without their particles.

const english = `
  about after again ago all already also am an and another any anyone anything are aren't as at back be because been before being both but by bye
  can can't cannot could couldn't dear did didn't do does doesn't doing don't done each else even ever for from get gets getting give go going good
  got great had has hasn't have haven't having he hello help her here hey hi him his how i'd i'll i'm i've if in into is isn't it its just know let
  like make many may maybe me more morning much must my need new no not now of off ok okay on once one only or other our out over please really
  regards same see she should since so some someone something sorry still such sure take tell than thank thanks that the their them then there these
  they think this those through to today too two until up us very want was wasn't way we we're well were what when where which while who why will
  with won't would yes yesterday yet you you're your`

const korean = `
  감사 같아 같은 거기 거의 계속 고객 그거 그것 그게 그냥 그래 그래서 그러면 그런 그런데 그럼 그리고 근데 너무 네네 누가 누구 다른 다시 대해 됐어 되는
  때문 많이 먼저 몇일 며칠 모두 무슨 무엇 문의 뭔가 바로 방금 벌써 부탁 빨리 수고 싶어 싶은 아까 아니 아직 안녕 안돼 않아 않은 어느 어디 어떤 어떻게
  어제 언제 얼마 얼마나 없는 없어 여기 오늘 우리 이거 이건 이것 이게 이런 이미 이번 이제 있는 있어 저기 저는 저도 저희 정말 제가 제발 조금 죄송 지금
  진짜 하고 하나 하는 하면 하지만 한번 해서 혹시 확인`

export const stopWords: ReadonlySet<string> = new Set(`${english} ${korean}`.trim().split(/\s+/))
