// ceilingOf returns a round value at or above the highest one, for the top of a chart's axis. Its half is round too.
export function ceilingOf(highest: number, unit: number): number {
  const power = 10 ** Math.floor(Math.log10(highest / unit)) * unit
  return power * ([1, 2, 4, 6, 8].find(factor => factor * power >= highest) ?? 10)
}
