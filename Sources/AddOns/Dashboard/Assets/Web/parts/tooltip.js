// Shows the label of a pod's square at once, for the mouse and the keyboard alike.

const MARGIN_PIXELS = 8;

export function listenForTooltips() {
  const tooltip = document.body.appendChild(document.createElement("div"));
  tooltip.className = "tooltip";
  tooltip.hidden = true;
  for (const type of ["pointerover", "focusin"]) {
    document.addEventListener(type, ({ target }) => place(tooltip, target.closest(".cell")));
  }
  for (const type of ["click", "wheel", "focusout"]) {
    document.addEventListener(type, () => place(tooltip, null));
  }
}

function place(tooltip, cell) {
  tooltip.hidden = !cell;
  tooltip.textContent = cell?.ariaLabel ?? "";
  if (!cell) return;
  const { left, top } = cell.getBoundingClientRect();
  const leftMax = window.innerWidth - tooltip.offsetWidth - MARGIN_PIXELS;
  tooltip.style.left = `${Math.min(left, leftMax)}px`;
  tooltip.style.top = `${top - tooltip.offsetHeight - MARGIN_PIXELS}px`;
}
