// Renders seeded random changes of nested gradual lists, and returns the problems that it finds.

(async () => {
  const { h, render } = await import("/page/core/dom.js");
  const CHANGED_CELLS_MAX = 200;
  const STEPS_MAX = 10;
  let state = 1;
  const below = (bound) => (state = (state * 48271) % 2147483647) % bound;

  function randomKeys(count) {
    const keys = [...Array(count).keys()].filter(() => below(8));
    return below(4) ? keys : keys.reverse();
  }

  function randomList(key) {
    const cells = randomKeys(below(300)).map((cell) => [`${key}-${cell}`, below(3)]);
    return {
      description: h("p", { key, isGradual: true },
        cells.map(([id, title]) => h("i", { key: id, id, title }))),
      markup: `<p>${cells.map(([id, title]) => `<i id="${id}" title="${title}"></i>`).join("")}</p>`,
    };
  }

  const root = document.createElement("div");
  const titles = () => new Map([...root.querySelectorAll("i")].map((cell) => [cell, cell.title]));
  const lists = [0, 1, 2, 3, 4].map(randomList);
  const problems = [];
  for (let round = 0; round < 100; round += 1) {
    // Some lists keep their description, although the last round may not have finished them.
    const chosen = randomKeys(5).map((key) => (lists[key] = below(3) ? randomList(key) : lists[key]));
    const content = h("main", { isGradual: true }, chosen.map((list) => list.description));
    const steps = below(3) ? STEPS_MAX : 1;
    let isComplete = false;
    for (let step = 0; step < steps && !isComplete; step += 1) {
      const before = titles();
      isComplete = render(root, content);
      const changed = [...titles()].filter(([cell, title]) => before.get(cell) !== title).length;
      if (changed > CHANGED_CELLS_MAX) problems.push(`round ${round}: ${changed} cells in one step`);
    }
    const markup = `<main>${chosen.map((list) => list.markup).join("")}</main>`;
    if (isComplete && root.innerHTML !== markup) problems.push(`round ${round}: wrong content`);
    if (!isComplete && steps > 1) problems.push(`round ${round}: unfinished`);
  }
  return problems;
})();
