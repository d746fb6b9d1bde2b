/**
 * Creates an HTML element.
 * @param {string} name the tag name
 * @param {Record<string, string|number|boolean|null>} [attributes] attributes with the value null or false are omitted
 * @param {...(Node|string)} children
 * @returns {HTMLElement}
 */
export function element(name, attributes = {}, ...children) {
  return furnish(document.createElement(name), attributes, children);
}

/**
 * Creates an SVG element.
 * @param {string} name the tag name
 * @param {Record<string, string|number|boolean|null>} [attributes]
 * @param {...(Node|string)} children
 * @returns {SVGElement}
 */
export function drawn(name, attributes = {}, ...children) {
  return furnish(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

/**
 * Returns the element with an id. Throws if there is none.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no ${id}`);
  return found;
}

/**
 * Sets a node's text only if it differs, to avoid another layout and another announcement by screen readers.
 * @param {Node} node
 * @param {string|number} text
 */
export function setText(node, text) {
  const wanted = String(text);
  if (node.textContent !== wanted) node.textContent = wanted;
}

const shown = new Map();

/** Rebuilds the children of the element with an id, but only if the items have changed. */
export function setItems(id, items, build) {
  const now = JSON.stringify(items);
  if (shown.get(id) === now) return;
  shown.set(id, now);
  byId(id).replaceChildren(...items.map(build));
}

/** Fills the body of a table. The first cell of each row is its heading. */
export function setRows(id, rows) {
  setItems(id, rows, ([first, ...rest]) => element('tr', {}, element('th', { scope: 'row' }, String(first ?? '')), ...rest.map((cell) => element('td', {}, String(cell ?? '')))));
}

function furnish(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== false) made.setAttribute(name, value === true ? '' : String(value));
  }
  made.append(...children);
  return made;
}
