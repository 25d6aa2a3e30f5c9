package text

import "testing"

func BenchmarkFold(b *testing.B) {
	for name, s := range map[string]string{
		"English": "shall we all go out for dinner tonight?", "Korean": "오늘 저녁에 다 같이 밥 먹으러 갈래요?", "Russian": "пойдём сегодня вечером все вместе ужинать?",
		"French": "on va tous dîner ensemble à la même heure ce soir ?", "Thai": "เย็นนี้ไปกินข้าวด้วยกันไหม",
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				Fold(s)
			}
		})
	}
}
