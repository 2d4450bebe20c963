// @ts-check
// Interprets a program's output as a VT100 terminal without colors.

const SCROLLBACK_LINES = 2000;
/* eslint-disable no-control-regex -- Control characters are the subject of these patterns. */
const TOKEN = /\x1b\[([0-?]*)[ -/]*([@-~])|\x1b\][^\x07\x1b]*\x07?|\x1b[ -/]*[0-~]|[^]/gu;
const INCOMPLETE = /\x1b(\[[ -?]{0,64}|\][^\x07\x1b]{0,1024}|[ -/])?$/;
/* eslint-enable no-control-regex */

export class Terminal {
  /** @type {string[]} */
  scrollback = [];
  row = 0;
  column = 0;
  /** Whether the program expects the arrow keys in application mode. */
  hasApplicationKeys = false;

  #pending = "";
  #saved = [0, 0];
  #top = 0;
  #bottom;

  /** @param {number} width @param {number} height */
  constructor(width, height) {
    this.width = width;
    this.height = height;
    this.#bottom = height - 1;
    /** @type {string[][]} */
    this.lines = Array.from({ length: height }, () => this.#blank());
  }

  /** @param {string} text */
  write(text) {
    const input = this.#pending + text;
    this.#pending = INCOMPLETE.exec(input)?.[0] ?? "";
    const complete = input.slice(0, input.length - this.#pending.length);
    for (const [token, parameters, command] of complete.matchAll(TOKEN)) {
      if (command) this.#execute(command, parameters);
      else if (token >= " ") this.#print(token);
      else this.#control(token);
    }
    this.scrollback = this.scrollback.slice(-SCROLLBACK_LINES);
  }

  /** @returns {string[]} The text before the cursor, under it, and after it. */
  get parts() {
    const lines = this.lines.map((cells) => cells.join("").trimEnd());
    const cells = this.lines[this.row];
    const [left, right] = [cells.slice(0, this.column), cells.slice(this.column + 1)];
    return [
      [...this.scrollback, ...lines.slice(0, this.row), left.join("")].join("\n"),
      cells[this.column] ?? " ",
      [right.join("").trimEnd(), ...lines.slice(this.row + 1), ""].join("\n"),
    ];
  }

  /** @param {number} count @returns {string[]} */
  #blank(count = this.width) {
    return Array(count).fill(" ");
  }

  /** @param {string} character */
  #print(character) {
    if (this.column === this.width) this.#control("\x1bE");
    this.lines[this.row][this.column++] = character;
  }

  /** @param {string} token */
  #control(token) {
    const { row, column } = this;
    if (["\n", "\x1bD", "\x1bE"].includes(token)) {
      if (row !== this.#bottom) this.#move(row + 1, column);
      else if (this.#top > 0) this.#moveLine(this.#top, row);
      else this.scrollback.push(this.#moveLine(0, row));
    }
    if (token === "\r" || token === "\x1bE") this.column = 0;
    if (token === "\b") this.#move(row, column - 1);
    if (token === "\t") this.#move(row, column + 8 - (column % 8));
    if (token === "\x1b7") this.#saved = [row, column];
    if (token === "\x1b8") [this.row, this.column] = this.#saved;
    if (token === "\x1bM" && row === this.#top) this.#moveLine(this.#bottom, row);
    else if (token === "\x1bM") this.#move(row - 1, column);
  }

  /** @param {string} command @param {string} parameters */
  #execute(command, parameters) {
    const [mode, second] = parameters.split(";").map((text) => Number(text) || 0);
    const count = Math.min(mode || 1, Math.max(this.width, this.height));
    const { row, column } = this;
    const cells = this.lines[row];
    /** @type {Record<string, [number, number]>} */
    const moves = {
      A: [row - count, column], B: [row + count, column], C: [row, column + count],
      D: [row, column - count], G: [row, count - 1], d: [count - 1, column], r: [0, 0],
      H: [count - 1, (second || 1) - 1], f: [count - 1, (second || 1) - 1],
    };
    if (moves[command]) this.#move(...moves[command]);
    if (parameters === "?1") this.hasApplicationKeys = command === "h";
    if (command === "r") {
      this.#bottom = Math.min(second || this.height, this.height) - 1;
      this.#top = Math.min(count - 1, this.#bottom);
    }
    if ("JK".includes(command)) {
      cells.fill(" ", mode ? 0 : column, mode === 1 ? column + 1 : this.width);
    }
    if (command === "J") {
      const erased = this.lines.slice(mode ? 0 : row + 1, mode === 1 ? row : this.height);
      for (const line of erased) line.fill(" ");
    }
    if (command === "P") cells.push(...cells.splice(column, count).fill(" "));
    if (command === "@") cells.splice(column, 0, ...this.#blank(count));
    cells.length = this.width;
    for (let done = 0; done < count; done++) {
      if (command === "L") this.#moveLine(this.#bottom, row);
      if (command === "M") this.#moveLine(row, this.#bottom);
    }
  }

  /** @param {number} row @param {number} column */
  #move(row, column) {
    this.row = Math.max(0, Math.min(row, this.height - 1));
    this.column = Math.max(0, Math.min(column, this.width - 1));
  }

  /**
   * Scrolls by removing one line and inserting a blank one.
   * @param {number} from @param {number} to @returns {string} The removed text.
   */
  #moveLine(from, to) {
    const [removed] = this.lines.splice(from, 1);
    this.lines.splice(to, 0, this.#blank());
    return removed.join("").trimEnd();
  }
}
