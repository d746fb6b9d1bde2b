/**
 * A bounded list of events, oldest first. Events arrive almost in order, and a late one is inserted at its place. When the list is full, the oldest quarter is dropped.
 * @template {{at: number}} T
 */
export class Timeline {
  /** @param {number} capacity the maximum number of items, at least 4 */
  constructor(capacity) {
    this.capacity = capacity;
    /** @type {T[]} */
    this.items = [];
  }

  /** @param {T} item */
  add(item) {
    const { items } = this;
    let place = items.length;
    while (place > 0 && items[place - 1].at > item.at) place--;
    items.splice(place, 0, item);
    if (items.length > this.capacity) items.splice(0, this.capacity >> 2);
  }

  /** The newest item; undefined when there is none. */
  get newest() {
    return this.items[this.items.length - 1];
  }

  /**
   * The number of items up to and including a given time, which is also the index of the first later item.
   * @param {number} at
   */
  countTo(at) {
    let low = 0;
    let high = this.items.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.items[middle].at <= at) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * The last item up to a time; undefined when there is none.
   * @param {number} at
   */
  lastTo(at) {
    return this.items[this.countTo(at) - 1];
  }

  /**
   * The items later than `after`, up to and including `to`.
   * @param {number} after
   * @param {number} to
   */
  between(after, to) {
    return this.items.slice(this.countTo(after), this.countTo(to));
  }
}
