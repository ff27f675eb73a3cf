# frozen_string_literal: true

require "gstorm/diagnostics/load_problem"
require "gstorm/diagnostics/position"
require "gstorm/diagnostics/problem"
require "gstorm/describe/topology_registry"

module Gstorm
  # Loads a user's file and finds its topology.
  class TopologyFile
    # class_name: the topology's class, if the user has chosen one.
    def initialize(path, class_name)
      @path = path
      @class_name = class_name
    end

    # Loads the file as RedStorm did: by require with its absolute path, so that it isn't loaded twice if it requires
    # all files of its folder. The load path gets the working directory, its lib folder and the file's folder. Raises
    # ProblemsError.
    def load
      Gstorm.topology_file = @path
      path = File.expand_path(@path)
      raise ProblemsError, missing unless File.file?(path)

      search(File.dirname(path), File.expand_path("lib"), Dir.pwd)
      TopologyRegistry.narrow(path)
      path.end_with?(".rb") ? require(path) : Kernel.load(path)
    rescue ProblemsError
      raise
    rescue ScriptError, StandardError, SystemStackError, SystemExit, FatalError => e
      raise ProblemsError, LoadProblem.of(e)
    end

    # Returns the topology that the user has chosen, or the last one in the file, which is RedStorm's rule. Raises
    # ProblemsError.
    def topology
      return picked if @class_name

      TopologyRegistry.chosen or raise ProblemsError, none
    end

    # The same, but nil if the file has no topology and the user has chosen none.
    def topology_if_any = @class_name ? topology : TopologyRegistry.chosen

    private

    # Adds folders to the load path, after this library, because RedStorm's source code has a file lib/red_storm.rb too.
    def search(*dirs)
      dirs.each { |dir| $LOAD_PATH.unshift(dir) unless $LOAD_PATH.include?(dir) }
      $LOAD_PATH.unshift(Position::LIBRARY.chomp("/"))
    end

    def picked
      TopologyRegistry.find(@class_name) or raise ProblemsError, unknown
    end

    def missing
      hint = File.directory?(@path) ? "it is a directory" : nil
      Problem.error("there is no file #{@path}", hint: hint)
    end

    def none
      empty = TopologyRegistry.empty_classes.last
      return nothing_in(empty) if empty

      hint = "a topology is a class derived from Gstorm::Topology (or RedStorm::DSL::Topology) that declares spouts and bolts"
      Problem.error("there is no topology in #{@path}", at: Position.at(@path, 1), hint: hint)
    end

    def nothing_in(clazz)
      Problem.error("the topology #{clazz.name} declares neither spout nor bolt", at: TopologyRegistry.position(clazz))
    end

    def unknown
      names = TopologyRegistry.classes.map(&:name)
      Problem.error("there is no topology #{@class_name} in #{@path}", at: Position.at(@path, 1),
                    hint: names.empty? ? nil : "there is #{names.join(", ")}")
    end
  end
end
