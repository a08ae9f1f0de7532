"""Uses the table `items` in a node's file through SQLAlchemy. Arguments: the file, and the name of a step."""

import sys
from datetime import datetime

from sqlalchemy import JSON, DateTime, Index, create_engine, event, func, select
from sqlalchemy.dialects import sqlite
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column
from sqlalchemy.orm.attributes import flag_modified


class Base(DeclarativeBase):
    pass


class UTCDateTime(sqlite.DATETIME):
    """Python reads the Z at the end of a time only from 3.11 on."""

    def result_processor(self, dialect, coltype):
        return lambda text: text and datetime.fromisoformat(text.replace("Z", "+00:00"))


class Item(Base):
    __tablename__ = "items"
    id: Mapped[str] = mapped_column(primary_key=True)
    name: Mapped[str | None]
    at: Mapped[datetime | None] = mapped_column(DateTime if sys.version_info >= (3, 11) else UTCDateTime)
    details: Mapped[dict | None] = mapped_column(JSON)


engine = create_engine(f"sqlite:///{sys.argv[1]}")


@event.listens_for(engine, "connect")
def prepare(connection, _):
    connection.create_function("shout", 1, lambda text: text and text.upper(), deterministic=True)


def insert(session):
    at = datetime(2026, 3, 1, 9, 0, 0, 999999)
    session.add(Item(id="tea", name="Tea", at=at, details={"from": "Zürich", "a": 1}))
    session.add(Item(id="plain", details=None))


def find(session):
    """The comparison that docs/sql.md shows."""
    noon = func.julianday(datetime(2026, 3, 1, 12))
    assert session.scalars(select(Item.id).where(func.julianday(Item.at) < noon)).all() == ["tea"]
    assert session.scalars(select(Item.id).where(func.julianday(Item.at) > noon)).all() == []


def save(session):
    """Changes the name, and writes the other columns back, as Django does."""
    item = session.get(Item, "tea")
    item.name = "Green"
    flag_modified(item, "at")
    flag_modified(item, "details")


def index(session):
    Index("loud_names", func.shout(Item.name)).create(session.connection())


with Session(engine) as opened, opened.begin():
    {"insert": insert, "find": find, "save": save, "index": index}[sys.argv[2]](opened)
