# frozen_string_literal: true

require "json"

module Gstorm
  # The connection between gstorm and the process that describes a topology: JSON objects in both directions, one on
  # each line.
  class Control
    # input may be nil; then there are no answers.
    def initialize(input, output)
      @output = output
      @lock = Mutex.new
      @calling = Mutex.new
      @events = Queue.new
      @replies = Queue.new
      @last = 0
      Thread.new { listen(input) }.name = "gstorm control" if input
    end

    def send(message)
      @lock.synchronize { @output.write("#{JSON.generate(message)}\n") }
    end

    # Waits for the next event from gstorm.
    def event = @events.pop

    # Asks gstorm to do something and waits until it is done. Returns the answer if there is one. Raises an Error with gstorm's message if that fails.
    def call(name, arguments = {})
      @calling.synchronize do
        send({ "call" => name, "id" => @last += 1 }.merge(arguments))
        reply = @replies.pop
        raise Error, reply["error"] if reply["error"]

        reply["answer"]
      end
    end

    private

    # The process ends with gstorm.
    def listen(input)
      while (line = input.gets)
        message = JSON.parse(line)
        (message.key?("reply") ? @replies : @events) << message
      end
      exit!(0)
    rescue IOError
      exit!(0)
    end
  end
end
