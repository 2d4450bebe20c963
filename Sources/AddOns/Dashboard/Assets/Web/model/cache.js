// @ts-check
// Caches values derived from API objects. A watch replaces objects, and never modifies them.

/**
 * Returns a function that calls `compute` once for each object.
 * @template {object} Key
 * @template Value
 * @param {(object: Key) => Value} compute
 * @returns {(object: Key) => Value}
 */
export function cachedPerObject(compute) {
  /** @type {WeakMap<Key, Value>} */
  const values = new WeakMap();
  return (object) => {
    let value = values.get(object);
    if (value === undefined) {
      value = compute(object);
      values.set(object, value);
    }
    return value;
  };
}
