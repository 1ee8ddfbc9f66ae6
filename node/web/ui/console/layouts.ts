// A VNC server takes keys, not characters. To type a text, the page must know the guest's keyboard layout.

/** The keys of the main block, row by row, as KeyboardEvent.code names them. */
const KEYS = [
  "Backquote", ...[..."1234567890"].map((digit) => `Digit${digit}`), "Minus", "Equal",
  ...[..."QWERTYUIOP"].map((letter) => `Key${letter}`), "BracketLeft", "BracketRight",
  ...[..."ASDFGHJKL"].map((letter) => `Key${letter}`), "Semicolon", "Quote", "Backslash",
  "IntlBackslash", ...[..."ZXCVBNM"].map((letter) => `Key${letter}`), "Comma", "Period", "Slash",
];

/** Each level has one character for each key, or a space. A dead key's accent is a combining character. */
interface Layout { title: string; plain: string; shift: string; altGr?: Record<string, string> }

export const LAYOUTS: Record<string, Layout> = {
  us: {
    title: "US",
    plain: "`1234567890-=" + "qwertyuiop[]" + "asdfghjkl;'\\" + " zxcvbnm,./",
    shift: "~!@#$%^&*()_+" + "QWERTYUIOP{}" + "ASDFGHJKL:\"|" + " ZXCVBNM<>?",
  },
  gb: {
    title: "British",
    plain: "`1234567890-=" + "qwertyuiop[]" + "asdfghjkl;'#" + "\\zxcvbnm,./",
    shift: "¬!\"£$%^&*()_+" + "QWERTYUIOP{}" + "ASDFGHJKL:@~" + "|ZXCVBNM<>?",
    altGr: { "€": "Digit4" },
  },
  fr: {
    title: "French",
    plain: "²&é\"'(-è_çà)=" + "azertyuiop\u0302$" + "qsdfghjklmù*" + "<wxcvbn,;:!",
    shift: " 1234567890°+" + "AZERTYUIOP\u0308£" + "QSDFGHJKLM%µ" + ">WXCVBN?./§",
    altGr: {
      "~": "Digit2", "#": "Digit3", "{": "Digit4", "[": "Digit5", "|": "Digit6", "`": "Digit7", "\\": "Digit8",
      "^": "Digit9", "@": "Digit0", "]": "Minus", "}": "Equal", "€": "KeyE",
    },
  },
  de: {
    title: "German",
    plain: "\u03021234567890ß\u0301" + "qwertzuiopü+" + "asdfghjklöä#" + "<yxcvbnm,.-",
    shift: "°!\"§$%&/()=?\u0300" + "QWERTZUIOPÜ*" + "ASDFGHJKLÖÄ'" + ">YXCVBNM;:_",
    altGr: {
      "{": "Digit7", "[": "Digit8", "]": "Digit9", "}": "Digit0", "\\": "Minus", "@": "KeyQ", "€": "KeyE",
      "~": "BracketRight", "|": "IntlBackslash",
    },
  },
};

/** An X keysym and a KeyboardEvent.code. */
export type Key = [number, string];
export const SHIFT: Key = [0xffe1, "ShiftLeft"], ALT_GR: Key = [0xfe03, "AltRight"];
export const CONTROL: Key = [0xffe3, "ControlLeft"], ALT: Key = [0xffe9, "AltLeft"];

const COMMON: Record<string, Key> = { " ": [0x20, "Space"], "\n": [0xff0d, "Enter"], "\t": [0xff09, "Tab"] };
const BARE_ACCENTS: Record<string, string> = { "^": " \u0302", "`": " \u0300" };

function chordOf(layout: Layout, character: string): Key[] | undefined {
  if (COMMON[character]) return [COMMON[character]];
  const point = character.codePointAt(0) ?? 0, keysym = point < 0x100 ? point : 0x1000000 + point;
  const plain = KEYS[layout.plain.indexOf(character)], shifted = KEYS[layout.shift.indexOf(character)];
  const third = layout.altGr?.[character];
  if (plain) return [[keysym, plain]];
  if (shifted) return [SHIFT, [keysym, shifted]];
  return third ? [ALT_GR, [keysym, third]] : undefined;
}

/** The keys to press together, once or, with a dead key, twice. Undefined if the layout lacks the character. */
export function chordsOf(layoutName: string, character: string): Key[][] | undefined {
  const layout = LAYOUTS[layoutName];
  if (!layout) return undefined;
  const direct = chordOf(layout, character);
  if (direct) return [direct];
  const [letter, accent, ...rest] = BARE_ACCENTS[character] ?? character.normalize("NFD");
  const chords = [accent, letter].map((part) => part && chordOf(layout, part));
  return rest.length === 0 && chords.every(Array.isArray) ? chords as Key[][] : undefined;
}

export function guessLayout(): string {
  const language = navigator.language.toLowerCase();
  return language === "en-gb" ? "gb" : ["fr", "de"].find((name) => language.startsWith(name)) ?? "us";
}
