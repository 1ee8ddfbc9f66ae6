import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Choice } from "../commands/fields";
import { duration, NONE, size } from "../shared/format";

const WIDTH = 600, HEIGHT = 100;
const SPANS: [string, string][] = [["300000", "5 minutes"], ["900000", "15 minutes"], ["3600000", "1 hour"]];

type Sample<F extends string> = { age_ms: number } & Record<F, number | null>;
interface History<F extends string> { period_ms: number; samples: Sample<F>[] }

export const rate = (bytes: number) => `${size(bytes)}/s`;

/** Graphs with a common time span, which is at first the shortest that shows every sample. */
export function Graphs({ oldestMs, children }: { oldestMs: number; children: (spanMs: number) => ComponentChildren }) {
  const [chosen, choose] = useState<string>();
  const span = chosen ?? SPANS.find(([ms]) => Number(ms) >= oldestMs)?.[0] ?? "3600000";
  return <>
    <div class="section-head">
      <h2>Usage</h2><Choice name="span" aria-label="Time span" value={span} set={choose} options={SPANS} />
    </div>
    <div class="columns">{children(Number(span))}</div>
  </>;
}

/** The runs of consecutive samples. A line is never drawn across a gap. */
function runsOf<F extends string>({ samples, period_ms }: History<F>, figure: F): Sample<F>[][] {
  const runs: Sample<F>[][] = [];
  let before: Sample<F> | undefined;
  for (const sample of samples) {
    const known = sample[figure] !== null;
    if (known && before && before.age_ms - sample.age_ms < 2.5 * period_ms) runs.at(-1)?.push(sample);
    else if (known) runs.push([sample]);
    before = known ? sample : undefined;
  }
  return runs;
}

export function Graph<F extends string>({ title, history, spanMs, series, floor, format }: {
  title: string; history: History<F>; spanMs: number; series: [F, string][]; format: (value: number) => string;
  /** The scale is this value, doubled until everything fits. */
  floor: number;
}) {
  const [pointedAge, point] = useState<number>();
  const samples = history.samples.filter((sample) => sample.age_ms <= spanMs);
  const peak = Math.max(...samples.flatMap((sample) => series.map(([figure]) => sample[figure] ?? 0)), floor);
  const known = samples.some((sample) => series.some(([figure]) => sample[figure] !== null));
  const top = floor * 2 ** Math.ceil(Math.log2(peak / floor));
  const x = (sample: Sample<F>) => (WIDTH * (1 - sample.age_ms / spanMs)).toFixed(1);
  const shown = samples.filter((sample) => Math.abs(sample.age_ms - (pointedAge ?? 0)) <= 2.5 * history.period_ms)
    .sort((a, b) => Math.abs(a.age_ms - (pointedAge ?? 0)) - Math.abs(b.age_ms - (pointedAge ?? 0)))[0];
  const follow = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    point(spanMs * (box.right - event.clientX) / box.width);
  };
  return <figure class="card graph">
    <figcaption>
      <h2>{title}</h2>
      {series.map(([figure, label], i) => <span key={figure} class={`legend series-${i}`}>
        {label} <strong>{shown?.[figure] == null ? NONE : format(shown[figure])}</strong>
      </span>)}
    </figcaption>
    <small>{known ? format(top) : "No figures in this time."}</small>
    <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={title}
      onPointerMove={follow} onPointerLeave={() => point(undefined)}>
      <path class="grid" d={[0, HEIGHT / 2, HEIGHT].map((y) => `M0 ${y}H${WIDTH}`).join("")} />
      {series.map(([figure], i) => runsOf({ ...history, samples }, figure).map((run, k) => {
        const points = run.map((sample) => `${x(sample)} ${(HEIGHT * (1 - (sample[figure] ?? 0) / top)).toFixed(1)}`);
        return <g key={`${figure} ${k}`} class={`series-${i}`}>
          <path class="area" d={`M${points.join("L")}V${HEIGHT}H${parseFloat(points[0] ?? "")}z`} />
          <path class="line" d={`M${points.join("L")}h0`} />
        </g>;
      }))}
      {pointedAge !== undefined && shown && <path class="cursor" d={`M${x(shown)} 0V${HEIGHT}`} />}
    </svg>
    <small class="axis">
      <span>{duration(spanMs)} ago</span>
      <span>{pointedAge !== undefined && shown && `${duration(shown.age_ms)} ago`}</span>
      <span>now</span>
    </small>
  </figure>;
}
