# frozen_string_literal: true

require "set"
require "gstorm/stateful/stored"

module Gstorm
  # The value of a set_state. It has the methods of Set. Those that are defined here only touch the members that they are about.
  class StoredSet < Stored
    def each(&)
      return enum_for(:each) { size } unless block_given?

      @data.each_key(&)
      self
    end

    def include?(member) = @data.key?(member)
    alias member? include?
    alias === include?

    def add?(member)
      unless member.instance_of?(String) || member.is_a?(Integer)
        raise @state.error(@key, "can't have the member #{member.inspect}: a set has only Strings and Integers")
      end
      return if include?(member)

      member = wrap(member)
      record { "[#{text_of(member)},true]" }
      @data[member] = true
      self
    end

    def delete?(member)
      return unless include?(member)

      member = wrap(member)
      record { "[#{text_of(member)}]" }
      @data.delete(member)
      self
    end

    def add(member) = add?(member) || self
    alias << add
    def delete(member) = delete?(member) || self
    def merge(*others) = tap { others.flat_map(&:to_a).each { |member| add?(member) } }
    def subtract(members) = tap { members.to_a.each { |member| delete?(member) } }

    reads_like Set

    private

    def copy = Set.new(@data.keys)
    def data_of(members) = members.to_h { |member| [member, true] }
    def add_all(members) = merge(members)
    def store_differences(before, after) = subtract(before - after).merge(after - before)
  end
end
