// Views describe elements, and `patch` brings the document in line with them. Elements that stay keep focus, selection and
// what was typed, although the page is drawn several times a second. Text is only ever set as text.

/**
 * @typedef {string | number | boolean | null | undefined | ((event: Event) => unknown)} Value
 * @typedef {{ tag: string, props: Record<string, Value>, children: (View | string)[] }} View
 * @typedef {View | string | false | null | undefined} Leaf
 * @typedef {Leaf | readonly (Leaf | readonly Leaf[])[]} Child
 */

/** @type {WeakMap<Node, View>} */
const drawn = new WeakMap();

const SVG_TAGS = ['svg', 'path'];

/**
 * @param {string} name A tag, and classes behind dots.
 * @param {Record<string, Value> | null} [props] Attributes, `on...` listeners, `--...` variables of CSS, and a `key` that tells siblings apart.
 * @param {...Child} children
 * @returns {View}
 */
export function h(name, props, ...children) {
  const [tag = 'div', ...classes] = name.split('.');
  const all = [...classes, props?.class].filter(Boolean).join(' ');
  const present = children.flat(2).filter(child => child !== false && child !== null && child !== undefined);
  return { tag, props: { ...props, class: all || null }, children: present };
}

/**
 * @param {Element} parent
 * @param {(View | string)[]} views
 */
export function patch(parent, views) {
  /** @type {Map<string, ChildNode[]>} */
  const old = new Map();
  for (const node of parent.childNodes) {
    const kind = kindOf(drawn.get(node) ?? '');
    old.set(kind, old.get(kind) ?? []);
    old.get(kind)?.push(node);
  }

  const nodes = views.map(view => update(old.get(kindOf(view))?.shift(), view));
  [...old.values()].flat().forEach(node => node.remove());
  nodes.forEach((node, index) => {
    if (parent.childNodes[index] !== node) {
      parent.insertBefore(node, parent.childNodes[index] ?? null);
    }
  });
}

/** @param {View | string} view */
function kindOf(view) {
  return typeof view === 'string' ? '' : `${view.tag} ${view.props.key ?? ''}`;
}

/**
 * @param {ChildNode | undefined} node
 * @param {View | string} view
 */
function update(node, view) {
  if (typeof view === 'string') {
    const text = node ?? document.createTextNode(view);
    if (text.nodeValue !== view) {
      text.nodeValue = view;
    }

    return text;
  }

  const element = node instanceof HTMLElement || node instanceof SVGElement ? node : create(view.tag);
  const before = drawn.get(element)?.props ?? {};
  drawn.set(element, view);
  patch(element, view.children);
  for (const name of Object.keys({ ...before, ...view.props })) {
    if (name !== 'key' && before[name] !== view.props[name]) {
      set(element, name, view.props[name]);
    }
  }

  return element;
}

/** @param {string} tag */
function create(tag) {
  return SVG_TAGS.includes(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
}

/**
 * @param {HTMLElement | SVGElement} element
 * @param {string} name
 * @param {Value} value
 */
function set(element, name, value) {
  if (name.startsWith('--')) {
    element.style.setProperty(name, String(value ?? ''));
  } else if (name.startsWith('on') || name === 'value' || name === 'checked') {
    if (Reflect.get(element, name) !== value) {
      Reflect.set(element, name, value ?? null);
    }
  } else if (value === null || value === undefined || (value === false && !name.startsWith('aria-'))) {
    element.removeAttribute(name);
  } else {
    element.setAttribute(name, String(value));
  }
}

/**
 * What the field of an event holds.
 * @param {Event} event
 */
export function valueOf(event) {
  return /** @type {HTMLInputElement} */ (event.target).value;
}

let draw = () => {};
let isDue = false;

/** @param {() => void} whole Draws the page. */
export function drawWith(whole) {
  draw = whole;
}

/** Something has changed: the page is drawn once, behind all changes of this turn. */
export function redraw() {
  if (!isDue) {
    isDue = true;
    queueMicrotask(() => {
      isDue = false;
      draw();
    });
  }
}

/**
 * A listener that changes what views read.
 * @param {(event: Event) => unknown} change
 * @returns {(event: Event) => void}
 */
export function act(change) {
  return event => {
    change(event);
    redraw();
  };
}
