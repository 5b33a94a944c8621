# find_keys.rb - uses the primary key and the indexes of the table book through Active Record, for t/full/orm_keys.pl.
#
# Its argument names the database.  It prints a line with the result of each probe, or with "fails".
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ARGV[0])
class Book < ActiveRecord::Base
  self.table_name = "book"
end
db = Book.connection

{
  find: -> { Book.find(2).tap { |book| book.update!(year: 1898) }.reload.year },
  upsert: -> { Book.upsert({ id: 2, title: "Dracula", year: 1897 }) && Book.find(2).year },
  remove_index: lambda {
    db.add_index(:book, :title)
    states = [db.index_exists?(:book, :title)]
    db.remove_index(:book, :title)
    states << db.select_value("SELECT count(*) FROM htable_indexes WHERE index_name = 'index_book_on_title'")
  }
}.each do |name, probe|
  puts "#{name}: #{probe.call}"
rescue ActiveRecord::ActiveRecordError, ArgumentError => e
  puts "#{name}: fails"
  warn e.message
end
