# frozen_string_literal: true

require "gstorm/stateful/stored"

module Gstorm
  # The value of a list_state. It has the methods of Array. Those that are defined here only touch the items that they are about.
  class StoredList < Stored
    def each
      return enum_for(:each) { size } unless block_given?

      index = -1
      yield at(index) while (index += 1) < size
      self
    end

    def at(index) = unwrap(@data.at(index), index.negative? ? index + size : index)

    def [](*arguments)
      return at(arguments[0]) if arguments in [Integer]
      return copy[*arguments] unless arguments in [Range] | [Integer, Integer]

      from, count = (arguments in [Range => range]) ? [range.begin || 0, nil] : arguments
      from += size if from.negative?
      return unless from.between?(0, size) && !count&.negative?

      Array.new((count || end_of(range) - from).clamp(0, size - from)) { |i| at(from + i) }
    end
    alias slice []

    def first(count = nil) = count ? take(count) : at(0)
    def last(count = nil) = count ? Array.new([count, size].min) { |i| at(-1 - i) }.reverse : at(-1)
    def include?(value) = any? { |each| each == value }

    def []=(*arguments)
      if (arguments in [Integer => index, value]) && index.between?(-size, size - 1)
        splice(index % size, 1, [value])
      else
        on_copy(:[]=, arguments, nil)
      end
    end

    def <<(value) = splice(size, 0, [value])
    def push(*values) = splice(size, 0, values)
    alias append push
    def concat(*lists) = splice(size, 0, lists.flat_map(&:to_ary))
    def unshift(*values) = splice(0, 0, values)
    alias prepend unshift

    def insert(index, *values)
      index.between?(-size - 1, size) ? splice(index % (size + 1), 0, values) : on_copy(:insert, [index, *values], nil)
    end

    def pop(count = nil) = count ? last(count).tap { |values| splice(size - values.size, values.size, []) } : delete_at(-1)
    def shift(count = nil) = count ? first(count).tap { |values| splice(0, values.size, []) } : delete_at(0)

    def delete_at(index)
      at(index).tap { splice(index % size, 1, []) } if index.between?(-size, size - 1)
    end

    reads_like Array

    private

    def copy = Array.new(size) { |index| at(index) }
    def data_of(values) = values.map { |value| loaded(value) }
    def add_all(values) = splice(0, 0, values)
    def edit_of(index, text) = "[#{index},1,#{text}]"

    # The index after a range. A slice of @data would share its memory, and the next change would copy all items.
    def end_of(range)
      return size unless range.end

      (range.end.negative? ? range.end + size : range.end) + (range.exclude_end? ? 0 : 1)
    end

    def splice(index, count, values)
      return self if count.zero? && values.empty?

      items = nil
      record { "[#{[index, count, *items.map { |item| text_of(item) }].join(",")}]" }
      items = values.map { |value| wrap(value) }
      count.times { |i| removed(@data[index + i]) }
      exchange(index, count, items)
      self
    end

    # Array#[]= would move all items for a change at the beginning.
    def exchange(index, count, items)
      if index + count == size
        count.times { @data.pop }
        items.each { |item| @data << item }
      elsif index.zero? && count != items.size
        count.times { @data.shift }
        items.reverse_each { |item| @data.unshift(item) }
      else
        @data[index, count] = items
      end
    end

    def store_differences(before, after)
      most = [before.size, after.size].min
      same = (0...most).find { |i| !before[i].equal?(after[i]) } || most
      same_end = (0...most - same).find { |i| !before[-1 - i].equal?(after[-1 - i]) } || most - same
      splice(same, before.size - same - same_end, after[same...after.size - same_end])
    end
  end
end
