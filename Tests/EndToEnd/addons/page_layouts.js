// Lays seeded random graphs out with the page's own module, and returns what is wrong with them.

(async () => {
  const { componentsOf, layOut } = await import("/page/model/layout.js");
  const SLACK_PIXELS = 0.01;

  function randomGraph(seed) {
    let state = seed;
    const below = (bound) => (state = (state * 48271) % 2147483647) % bound;
    const nodes = Array.from({ length: 1 + below(14) }, () => {
      return { width: 40 + below(200), height: 20 + below(90) };
    });
    const pairs = nodes.flatMap((source) => nodes.map((target) => ({ source, target })));
    return { nodes, edges: pairs.filter(({ source, target }) => source !== target && !below(7)) };
  }

  function overlap(first, second) {
    return Math.abs(first.x - second.x) < (first.width + second.width) / 2
      && first.y < second.y + second.height && second.y < first.y + first.height;
  }

  function* faultsOf({ width, height, boxes, lines }) {
    for (const box of boxes) {
      const fitsAcross = Math.abs(box.x - width / 2) <= (width - box.width) / 2 + SLACK_PIXELS;
      if (!fitsAcross || box.y + box.height > height) yield "a box lies outside";
      if (boxes.some((other) => other !== box && overlap(box, other))) yield "two boxes overlap";
    }
    const touches = ({ x, y }, node) => {
      const box = boxes.find((each) => each.node === node);
      return Math.abs(x - box.x) <= box.width / 2 && [box.y, box.y + box.height].includes(y);
    };
    for (const { edge, points } of lines) {
      if (!touches(points[0], edge.source)) yield "an arrow misses its source";
      if (!touches(points.at(-1), edge.target)) yield "an arrow misses its target";
    }
  }

  const faults = [];
  for (let seed = 1; seed <= 300; seed += 1) {
    const { nodes, edges } = randomGraph(seed);
    const layouts = componentsOf(nodes, edges).map((part) => layOut(part, (node) => node));
    const found = layouts.flatMap((layout) => [...faultsOf(layout)]);
    if (layouts.flatMap(({ lines }) => lines).length !== edges.length) found.push("lost an edge");
    if (layouts.flatMap(({ boxes }) => boxes).length !== nodes.length) found.push("lost a node");
    faults.push(...found.map((fault) => `seed ${seed}: ${fault}`));
  }
  return faults;
})();
